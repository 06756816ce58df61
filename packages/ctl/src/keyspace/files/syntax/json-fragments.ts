import { ENTRY_BYTES_MAX } from "../limits.ts";
import { INCOMPLETE, JsonParser } from "./json-parser.ts";
import { kvsPlaceholder, type Member, type Node, KVS_FIELD, type Fragment } from "./tree.ts";

/** Concatenated files have byte order marks between their values. */
const SEPARATORS: ReadonlySet<string> = new Set(["\ufeff", "\f", "\v"]);

class JsonStream {
  readonly #parser = new JsonParser();
  readonly #chunks: AsyncIterator<string>;

  constructor(chunks: AsyncIterator<string>) {
    this.#chunks = chunks;
  }

  /** Runs `step`, retrying from the same position with more input until it has enough. */
  async read<T>(step: (parser: JsonParser) => T): Promise<T> {
    const parser = this.#parser;
    for (;;) {
      const { pos, line } = parser;
      try {
        return step(parser);
      } catch (error) {
        if (error !== INCOMPLETE) throw error;
      }
      parser.line = line;
      await this.#extend(parser.text.slice(pos));
    }
  }

  /** Doubles the buffered input, so that the total cost of reparsing stays linear. */
  async #extend(rest: string): Promise<void> {
    const parts = [rest];
    const minLength = Math.max(1, Math.min(rest.length, ENTRY_BYTES_MAX - rest.length));
    for (let added = 0; added < minLength && !this.#parser.isLastWindow; ) {
      const next = await this.#chunks.next();
      if (next.done === true) this.#parser.isLastWindow = true;
      else added += parts[parts.push(next.value) - 1]!.length;
    }
    this.#parser.text = parts.join("");
    this.#parser.pos = 0;
  }
}

/** Parses the next item of a list whose opening bracket has been consumed. */
function parseNextItem(parser: JsonParser, isFirst: boolean): Node | undefined {
  parser.endEntry();
  if (!parser.hasNext("]", isFirst)) return undefined;
  parser.startEntry();
  return parser.value(1);
}

type ValueStart =
  | { readonly kind: "end" | "list" }
  | { readonly kind: "pairs"; readonly line: number; readonly head: readonly Member[] }
  | { readonly kind: "document"; readonly node: Node };

/** Reads a top-level value, or only its start if the rest is streamed item by item. */
function parseValueStart(parser: JsonParser, splitsPairs: boolean): ValueStart {
  while (SEPARATORS.has(parser.peek())) parser.pos++;
  if (parser.peek() === "") return { kind: "end" };
  parser.startEntry();
  const { line } = parser;
  if (parser.consume("[")) return { kind: "list" };
  if (!parser.consume("{")) return { kind: "document", node: parser.value(0) };
  const members: Member[] = [];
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
