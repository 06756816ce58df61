/**
 * Splits YAML into sections that can be parsed separately, because the library needs many times the input
 * size in memory. A line-based scan is sufficient: the content of a block list item is always indented
 * further than its dash, and document markers are context-independent.
 */
import { PAIRS } from "./tree.ts";
import { wholeLines } from "./whole-lines.ts";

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

const MARKER = /(?:---|\.\.\.)(?=[ \t\r\n]|$)/y;
const NO_CONTENT = /[ \t\r]*(?:[#\n]|$)/y;
const DASH = /-(?:[ \t\r\n]|$)/y;
const PAIRS_LINE = new RegExp(`${PAIRS}:[ \\t\\r]*\\n`, "y");

function matches(pattern: RegExp, text: string, at: number): boolean {
  pattern.lastIndex = at;
  return pattern.test(text);
}

class Splitter {
  /** Undefined until the document has content. */
  kind: Section["kind"] | undefined;
  readonly #splitsPairs: boolean;
  #hasMarker = false;
  #listIndent = 0;
  #followsPairsLine = false;

  constructor(splitsPairs: boolean) {
    this.#splitsPairs = splitsPairs;
  }

  /**
   * Returns a boundary if the current section ends before the line at `offset`. `length` is the section's length so
   * far.
   */
  boundaryBefore(text: string, at: number, length: number): Boundary | undefined {
    let indent = 0;
    while (text[at + indent] === " ") indent++;
    const isInList = this.kind === "items" || this.kind === "pairs";
    if (isInList && indent > this.#listIndent) return undefined;
    if (matches(MARKER, text, at)) return this.#atMarker(text, at);
    if (matches(NO_CONTENT, text, at + indent)) return undefined;
    const isItem = matches(DASH, text, at + indent);
    if (this.kind === undefined) {
      if (text[at] === "%") return undefined;
      this.kind = isItem ? "items" : "whole";
      this.#listIndent = indent;
    }
    if (this.kind === "whole") return this.#inWhole(text, at, isItem ? indent : undefined);
    const boundary = { kind: this.kind, endsDocument: false };
    if (!isInList) return undefined;
    if (isItem) {
      return indent === this.#listIndent && length >= SECTION_LENGTH ? boundary : undefined;
    }
    if (this.kind === "items" || indent > 0) return undefined;
    this.kind = "tail";
    return boundary;
  }

  #atMarker(text: string, at: number): Boundary | undefined {
    const isStarted = this.kind !== undefined || this.#hasMarker;
    const boundary = { kind: this.kind ?? "whole", endsDocument: true };
    this.kind = matches(NO_CONTENT, text, at + 3) ? undefined : "whole";
    // Directives after an end marker ("...") belong to the next document, so only "---" counts as a start.
    this.#hasMarker = text[at] === "-";
    this.#followsPairsLine = false;
    return isStarted ? boundary : undefined;
  }

  #inWhole(text: string, at: number, itemIndent: number | undefined): Boundary | undefined {
    const followsPairsLine = this.#followsPairsLine;
    this.#followsPairsLine = this.#splitsPairs && matches(PAIRS_LINE, text, at);
    if (!followsPairsLine || itemIndent === undefined) return undefined;
    this.kind = "pairs";
    this.#listIndent = itemIndent;
    return { kind: "head", endsDocument: false };
  }
}

export async function* yamlSections(
  chunks: AsyncIterable<string>,
  splitsPairs: boolean,
): AsyncGenerator<Section> {
  const splitter = new Splitter(splitsPairs);
  let pending = "";
  let firstLine = 1;
  let line = 1;
  for await (const text of wholeLines(chunks)) {
    let from = 0;
    for (let at = 0; at < text.length; at = text.indexOf("\n", at) + 1 || text.length, line++) {
      const boundary = splitter.boundaryBefore(text, at, pending.length + at - from);
      if (boundary === undefined) continue;
      yield { ...boundary, text: pending + text.slice(from, at), line: firstLine };
      [pending, from, firstLine] = ["", at, line];
    }
    pending += text.slice(from);
  }
  yield { kind: splitter.kind ?? "whole", text: pending, line: firstLine, endsDocument: true };
}
