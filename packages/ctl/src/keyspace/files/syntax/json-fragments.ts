import {
  InputError,
  JSON_INCOMPLETE,
  type JsonMember,
  type JsonNode,
  JsonParser,
} from "@kvorum/proto/text";
import { DEPTH_MAX, ENTRY_BYTES_MAX, ENTRY_KEYS_MAX } from "../limits.ts";
import {
  kvsPlaceholder,
  type Node,
  KVS_FIELD,
  type Fragment,
  tooDeepError,
  tooManyKeysError,
} from "./tree.ts";

/** Concatenated files have byte order marks between their values. */
const SEPARATORS: ReadonlySet<string> = new Set(["\ufeff", "\f", "\v"]);

/** Enforces the limits of one entry. */
class EntryParser extends JsonParser {
  #valueCount = 0;
  /** The start of the current entry, if it may be a line of JSON Lines. */
  #entry: { readonly line: number; readonly pos: number } | undefined;

  startEntry(): void {
    this.#valueCount = 0;
    const isCompact = this.peek() === "{" && this.text[this.pos + 1] === '"';
    this.#entry = isCompact ? { line: this.line, pos: this.pos } : undefined;
  }

  endEntry(): void {
    this.#entry = undefined;
  }

  override syntaxError(cause: string): InputError {
    return new InputError(this.#truncatedLine() ?? this.line, super.syntaxError(cause).message);
  }

  /** A truncated line of JSON Lines is detected only at the start of a later entry, or at the end of the input. */
  #truncatedLine(): number | undefined {
    if (this.#entry === undefined || (this.text[this.pos] ?? "{") !== "{") return undefined;
    const end = this.text.indexOf("\n", this.#entry.pos);
    const opensList = this.text.slice(this.#entry.pos, end).trimEnd().endsWith("[");
    return !opensList && /^\s*(?:\{|$)/.test(this.text.slice(end)) ? this.#entry.line : undefined;
  }

  override value(depth: number): JsonNode {
    if (depth > DEPTH_MAX) throw tooDeepError(this.line);
    if (++this.#valueCount > ENTRY_KEYS_MAX) throw tooManyKeysError(this.line);
    return super.value(depth);
  }
}

class JsonStream {
  readonly #parser = new EntryParser();
  readonly #chunks: AsyncIterator<string>;

  constructor(chunks: AsyncIterator<string>) {
    this.#chunks = chunks;
  }

  /** Runs `step`, retrying from the same position with more input until it has enough. */
  async read<T>(step: (parser: EntryParser) => T): Promise<T> {
    const parser = this.#parser;
    for (;;) {
      const { pos, line } = parser;
      try {
        return step(parser);
      } catch (error) {
        if (error !== JSON_INCOMPLETE) throw error;
      }
      parser.line = line;
      await this.#extend(parser.text.slice(pos));
    }
  }

  /** Doubles the buffered input, so that the total cost of reparsing stays linear. */
  async #extend(rest: string): Promise<void> {
    const parts = [rest];
    const minLength = Math.max(1, Math.min(rest.length, ENTRY_BYTES_MAX - rest.length));
    for (let added = 0; added < minLength && !this.#parser.isLastWindow;) {
      const next = await this.#chunks.next();
      if (next.done === true) {
        this.#parser.isLastWindow = true;
      } else {
        parts.push(next.value);
        added += next.value.length;
      }
    }
    this.#parser.text = parts.join("");
    this.#parser.pos = 0;
  }
}

/** Parses the next item of a list whose opening bracket has been consumed. */
function parseNextItem(parser: EntryParser, isFirst: boolean): Node | undefined {
  parser.endEntry();
  if (!parser.hasNext("]", isFirst)) return undefined;
  parser.startEntry();
  return parser.value(1);
}

type ValueStart =
  | { readonly kind: "end" | "list" }
  | { readonly kind: "pairs"; readonly line: number; readonly head: readonly JsonMember[] }
  | { readonly kind: "document"; readonly node: Node };

/** Reads a top-level value, or only its start if the rest is streamed item by item. */
function parseValueStart(parser: EntryParser, splitsPairs: boolean): ValueStart {
  while (SEPARATORS.has(parser.peek())) parser.pos++;
  if (parser.peek() === "") return { kind: "end" };
  parser.startEntry();
  const { line } = parser;
  if (parser.consume("[")) return { kind: "list" };
  if (!parser.consume("{")) return { kind: "document", node: parser.value(0) };
  const members: JsonMember[] = [];
  const isSplit = parser.members(members, 0, splitsPairs ? KVS_FIELD : undefined);
  if (isSplit) return { kind: "pairs", line, head: members };
  return { kind: "document", node: { kind: "map", line, members } };
}

export async function* jsonFragments(
  chunks: AsyncIterator<string>,
  splitsPairs: boolean,
): AsyncGenerator<Fragment> {
  const stream = new JsonStream(chunks);
  for (;;) {
    const start = await stream.read((parser) => parseValueStart(parser, splitsPairs));
    if (start.kind === "end") return;
    if (start.kind === "document") {
      yield start;
      continue;
    }
    for (let isFirst = true; ; isFirst = false) {
      const node = await stream.read((parser) => parseNextItem(parser, isFirst));
      if (node === undefined) break;
      if (start.kind === "pairs") yield { kind: "pair", node, head: start.head };
      else yield { kind: "item", node, startsDocument: false };
    }
    if (start.kind !== "pairs") continue;
    yield await stream.read((parser): Fragment => {
      const members = [...start.head, kvsPlaceholder(start.line)];
      parser.members(members, 0);
      return { kind: "document", node: { kind: "map", line: start.line, members } };
    });
  }
}
