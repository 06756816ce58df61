/**
 * Splits YAML into sections that can be parsed separately, because the library needs many times the input
 * size in memory. A line-based scan is sufficient: the content of a block list item is always indented
 * further than its dash, and document markers are context-independent.
 */
import { KVS_FIELD } from "./tree.ts";
import { alignToLines } from "./align-to-lines.ts";

export interface Section {
  /**
   * - "whole": an entire document
   * - "items": consecutive items of a top-level list
   * - "pairs": consecutive items of the `kvs` list
   * - "head", "tail": the map members before and after `kvs`
   */
  readonly kind: "whole" | "items" | "head" | "pairs" | "tail";
  readonly text: string;
  readonly line: number;
  readonly endsDocument: boolean;
}

type Boundary = Pick<Section, "kind" | "endsDocument">;

/** Small enough that the parser's temporary objects are collected in the young generation. */
const SECTION_LENGTH = 8 * 1024;

const DOCUMENT_MARKER = /(?:---|\.\.\.)(?=[ \t\r\n]|$)/y;
const BLANK_OR_COMMENT = /[ \t\r]*(?:[#\n]|$)/y;
const DASH = /-(?:[ \t\r\n]|$)/y;
const KVS_LINE = new RegExp(`${KVS_FIELD}:[ \\t\\r]*\\n`, "y");

function matchesAt(pattern: RegExp, text: string, offset: number): boolean {
  pattern.lastIndex = offset;
  return pattern.test(text);
}

class SectionSplitter {
  /** Undefined until the document has content. */
  kind: Section["kind"] | undefined;
  readonly #splitsPairs: boolean;
  #hasStartMarker = false;
  #listIndent = 0;
  #followsKvsLine = false;

  constructor(splitsPairs: boolean) {
    this.#splitsPairs = splitsPairs;
  }

  /**
   * Returns a boundary if the current section ends before the line at `offset`. `length` is the section's length so
   * far.
   */
  boundaryBefore(text: string, offset: number, length: number): Boundary | undefined {
    let indent = 0;
    while (text[offset + indent] === " ") indent++;
    const isInList = this.kind === "items" || this.kind === "pairs";
    if (isInList && indent > this.#listIndent) return undefined;
    if (matchesAt(DOCUMENT_MARKER, text, offset)) return this.#boundaryAtMarker(text, offset);
    if (matchesAt(BLANK_OR_COMMENT, text, offset + indent)) return undefined;
    const isItem = matchesAt(DASH, text, offset + indent);
    if (this.kind === undefined) {
      if (text[offset] === "%") return undefined;
      this.kind = isItem ? "items" : "whole";
      this.#listIndent = indent;
    }
    if (this.kind === "whole") {
      return this.#boundaryAtKvsList(text, offset, isItem ? indent : undefined);
    }
    const boundary = { kind: this.kind, endsDocument: false };
    if (!isInList) return undefined;
    if (isItem) {
      return indent === this.#listIndent && length >= SECTION_LENGTH ? boundary : undefined;
    }
    if (this.kind === "items" || indent > 0) return undefined;
    this.kind = "tail";
    return boundary;
  }

  #boundaryAtMarker(text: string, offset: number): Boundary | undefined {
    const isStarted = this.kind !== undefined || this.#hasStartMarker;
    const boundary = { kind: this.kind ?? "whole", endsDocument: true };
    this.kind = matchesAt(BLANK_OR_COMMENT, text, offset + 3) ? undefined : "whole";
    // Directives after an end marker ("...") belong to the next document, so only "---" counts as a start.
    this.#hasStartMarker = text[offset] === "-";
    this.#followsKvsLine = false;
    return isStarted ? boundary : undefined;
  }

  #boundaryAtKvsList(
    text: string,
    offset: number,
    itemIndent: number | undefined,
  ): Boundary | undefined {
    const followsKvsLine = this.#followsKvsLine;
    this.#followsKvsLine = this.#splitsPairs && matchesAt(KVS_LINE, text, offset);
    if (!followsKvsLine || itemIndent === undefined) return undefined;
    this.kind = "pairs";
    this.#listIndent = itemIndent;
    return { kind: "head", endsDocument: false };
  }
}

export async function* yamlSections(
  chunks: AsyncIterable<string>,
  splitsPairs: boolean,
): AsyncGenerator<Section> {
  const splitter = new SectionSplitter(splitsPairs);
  let pending = "";
  let firstLine = 1;
  let line = 1;
  for await (const lines of alignToLines(chunks)) {
    // YAML allows a lone CR as a line break and a BOM before each document, but the library does not.
    const text = lines.replaceAll(/\r(?!\n)/g, "\n").replaceAll(/(?<=^|\n)\ufeff/g, "");
    let from = 0;
    for (
      let offset = 0;
      offset < text.length;
      offset = text.indexOf("\n", offset) + 1 || text.length, line++
    ) {
      const boundary = splitter.boundaryBefore(text, offset, pending.length + offset - from);
      if (boundary === undefined) continue;
      yield { ...boundary, text: pending + text.slice(from, offset), line: firstLine };
      [pending, from, firstLine] = ["", offset, line];
    }
    pending += text.slice(from);
  }
  yield { kind: splitter.kind ?? "whole", text: pending, line: firstLine, endsDocument: true };
}
