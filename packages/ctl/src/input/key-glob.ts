/**
 * Matches keys against a glob pattern, in time proportional to the key's length times the pattern's. The glob libraries
 * translate to regular expressions, which backtrack and cannot match bytes.
 */
import { isUtf8 } from "node:buffer";
import { type KeyRange, prefixEnd } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { badArguments, type CtlError } from "../ctl-error.ts";
import { isOpenEnded, prefixRange } from "./key-range.ts";

type Token =
  | { readonly kind: "byte"; readonly byte: number }
  | { readonly kind: "character"; readonly accepts: (code: number) => boolean }
  | { readonly kind: "*" | "**" | "**/" };

const SLASH = 0x2f;
/** As in the arguments, a byte that is not part of valid UTF-8 has this code plus its value. */
const RAW_BYTE = 0xdc00;
const CHARACTER = String.raw`\\x[\da-fA-F]{2}|\\.|.`;
const PIECE = new RegExp(
  String.raw`(?<=^|/)\*{2,}/|\*+|\[[!^]?\]?(?:\\.|[^\\\]])*\]|${CHARACTER}`,
  "gsu",
);
const CLASS_ITEM = new RegExp(`(${CHARACTER})(?:-(${CHARACTER}))?`, "gsu");

function invalidGlob(problem: string): CtlError {
  return badArguments(`--glob ${problem}`);
}

function parseCharacter(text: string): number {
  if (!text.startsWith("\\")) return text.codePointAt(0)!;
  if (text === "\\" || text === "\\x") {
    throw invalidGlob("has an incomplete escape; write \\\\ for a backslash, or \\xff for a byte");
  }
  if (text[1] !== "x") return text.codePointAt(1)!;
  const byte = Number.parseInt(text.slice(2), 16);
  return byte < 0x80 ? byte : RAW_BYTE + byte;
}

function parseClass(text: string): Token {
  const isNegated = /^\[[!^]/.test(text);
  const body = text.slice(isNegated ? 2 : 1, -1);
  if (body === "") throw invalidGlob("has an unclosed [; write \\[ to match a bracket");
  if (/\[:\w+:$/.test(body)) throw invalidGlob("has no named classes; write a range such as [0-9]");
  const ranges = [...body.matchAll(CLASS_ITEM)].map(([item, first = "", last = first]) => {
    const [low, high] = [parseCharacter(first), parseCharacter(last)];
    if (low > high) throw invalidGlob(`has the reversed range ${item}; swap its ends`);
    return { low, high };
  });
  const isListed = (code: number) => ranges.some(({ low, high }) => code >= low && code <= high);
  return {
    kind: "character",
    accepts: isNegated ? (code) => code !== SLASH && !isListed(code) : isListed,
  };
}

function parsePiece(text: string): Token | Token[] {
  if (text === "*") return { kind: "*" };
  if (text.startsWith("*")) return { kind: text.endsWith("/") ? "**/" : "**" };
  if (text === "?") return { kind: "character", accepts: (code) => code !== SLASH };
  if (text.startsWith("[")) return parseClass(text);
  const bytes = toBytes(String.fromCodePoint(parseCharacter(text)));
  return Array.from(bytes, (byte) => ({ kind: "byte", byte }));
}

/** Returns the length of the UTF-8 sequence at `offset`, or 1 if none starts there. */
function characterLength(key: Uint8Array, offset: number): number {
  const byte = key[offset] ?? 0;
  if (byte < 0xc2) return 1;
  const length = Math.clz32(~(byte << 24));
  return isUtf8(key.subarray(offset, offset + length)) ? length : 1;
}

/** Returns undefined at the end of the key, and inside a UTF-8 sequence. */
function codeAt(key: Uint8Array, offset: number): number | undefined {
  const byte = key[offset];
  if (byte === undefined || byte < 0x80) return byte;
  if ([1, 2, 3].some((back) => characterLength(key, offset - back) > back)) return undefined;
  const length = characterLength(key, offset);
  if (length === 1) return RAW_BYTE + byte;
  return Buffer.from(key.subarray(offset, offset + length))
    .toString()
    .codePointAt(0);
}

function advanceStar(kind: string, key: Uint8Array, starts: readonly number[]): number[] {
  const ends: number[] = [];
  let next = 0;
  let isOpen = false;
  for (let offset = starts[0]!; offset <= key.length; offset++) {
    const isStart = offset === starts[next];
    if (isStart) next++;
    const followsSlash = key[offset - 1] === SLASH;
    isOpen = isStart || (isOpen && !(kind === "*" && followsSlash));
    if (isOpen && (kind !== "**/" || isStart || followsSlash)) ends.push(offset);
  }
  return ends;
}

/** Returns the ascending offsets at which the token can end if it begins at one of `starts`. */
function advance(token: Token, key: Uint8Array, starts: readonly number[]): number[] {
  if (token.kind === "byte") {
    return starts.filter((start) => key[start] === token.byte).map((start) => start + 1);
  }
  if (token.kind !== "character") return advanceStar(token.kind, key, starts);
  return starts.flatMap((start) => {
    const code = codeAt(key, start);
    return code !== undefined && token.accepts(code) ? start + characterLength(key, start) : [];
  });
}

export class KeyGlob {
  readonly pattern: string;
  /** The bytes before the first wildcard. */
  readonly #prefix: Buffer;
  readonly #tokens: readonly Token[];

  /** Throws CtlError for an invalid pattern. */
  constructor(pattern: string) {
    if (pattern === "") throw invalidGlob("is empty; give a pattern, or '**' for all keys");
    this.pattern = pattern;
    const tokens = (pattern.match(PIECE) ?? []).flatMap(parsePiece);
    const prefix: number[] = [];
    for (const token of tokens) {
      if (token.kind !== "byte") break;
      prefix.push(token.byte);
    }
    this.#prefix = Buffer.from(prefix);
    this.#tokens = tokens.slice(prefix.length);
  }

  matches(key: Uint8Array): boolean {
    if (this.#prefix.some((byte, i) => key[i] !== byte)) return false;
    let offsets = [this.#prefix.length];
    for (const token of this.#tokens) {
      offsets = advance(token, key, offsets);
      if (offsets.length === 0) return false;
    }
    return offsets.at(-1) === key.length;
  }

  /** Returns the part of `range` that can hold matches. Throws CtlError if there is none, or if it is a single key. */
  narrow({ key, rangeEnd }: KeyRange = prefixRange("")): KeyRange {
    if (rangeEnd.length === 0) {
      throw invalidGlob(
        "cannot filter a single key; quote the pattern, and omit the key or add --prefix",
      );
    }
    const prefix = this.#prefix;
    if (prefix.length === 0) return { key, rangeEnd };
    const isLiteral = this.#tokens.length === 0;
    const ownEnd = isLiteral ? Buffer.concat([prefix, Buffer.of(0)]) : prefixEnd(prefix);
    const precedes = (bytes: Uint8Array, end: Uint8Array): boolean =>
      isOpenEnded(end) || Buffer.compare(bytes, end) < 0;
    const start = Buffer.compare(key, prefix) > 0 ? key : prefix;
    const end = !isOpenEnded(ownEnd) && precedes(ownEnd, rangeEnd) ? ownEnd : rangeEnd;
    if (!precedes(start, end)) {
      throw invalidGlob(
        "cannot match a key in this range; write a pattern for the whole key, or start it with **",
      );
    }
    return { key: start, rangeEnd: isLiteral ? Buffer.alloc(0) : end };
  }
}
