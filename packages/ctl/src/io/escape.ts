/**
 * Prevents text from servers and files from controlling the terminal or forging output lines. Commands put such text
 * into messages unescaped. It is escaped on output, by `escapingIo`, `Output` or the full-screen renderer.
 *
 * At that point, kvorumctl's own colors and line breaks would be indistinguishable from those in a key or name. They
 * are therefore represented as markers until `renderMarkers` converts them.
 */

/** Starts a marker. It differs in each process and is never printed, so no stored name can contain it. */
const MARKER = `\ufdd0${Math.random().toString(36).slice(2)}:`;
const STYLE_MARKERS = new RegExp(`${MARKER}\\d+m`, "g");

/** An intentional line break. A bare newline inside a message is escaped, because it may come from a name. */
export const LINE_BREAK: string = `${MARKER}\n`;

/**
 * C0 and C1 controls except the tab, line separators, bidirectional controls, and lone surrogates. Listed as ranges,
 * because Unicode properties take time to compile and every command passes through here.
 */
const UNSAFE =
  // oxlint-disable-next-line no-control-regex -- finding them is the purpose
  /[\0-\x08\n-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]/gu;

const SHORT_ESCAPES: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r" };

const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");

/** Characters that `JSON.stringify` leaves unescaped get a `\u` escape, so escaped JSON parses to the same value. */
function escapeCharacter(character: string): string {
  const code = character.charCodeAt(0);
  if (code < 0x20) return SHORT_ESCAPES[character] ?? `\\x${hex(code, 2)}`;
  // `fromBytes` maps invalid UTF-8 bytes to these surrogates.
  if (code >= 0xdc80 && code <= 0xdcff) return `\\x${hex(code & 0xff, 2)}`;
  return `\\u${hex(code, 4)}`;
}

export const isPrintableLine = (text: string): boolean => text.search(UNSAFE) < 0;

/** Escapes all unsafe characters, including newlines. Preserves markers and is idempotent. */
export function escapeLine(text: string): string {
  if (isPrintableLine(text)) return text;
  const lines = text.split(LINE_BREAK);
  return lines.map((line) => line.replace(UNSAFE, escapeCharacter)).join(LINE_BREAK);
}

/** Escapes text for a table cell, where tabs and line breaks would break the alignment. */
export function escapeCell(text: string): string {
  return escapeLine(text.replaceAll(LINE_BREAK, " ")).replaceAll("\t", "\\t");
}

/** Marks all newlines in the text as intentional. Any names in it must already be quoted or escaped. */
export const markLineBreaks = (text: string): string =>
  text.split(LINE_BREAK).join("\n").replaceAll("\n", LINE_BREAK);

/** The marker for an SGR parameter, such as 31 for red. */
export const styleMarker = (parameter: number): string => `${MARKER}${parameter}m`;

export const withoutStyles = (text: string): string => text.replace(STYLE_MARKERS, "");

/** Turns markers into line breaks and SGR sequences. This is the last step: its result must not be escaped. */
export function renderMarkers(text: string): string {
  if (!text.includes(MARKER)) return text;
  return text.replaceAll(LINE_BREAK, "\n").replaceAll(MARKER, "\u001b[");
}
