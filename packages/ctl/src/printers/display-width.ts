/**
 * Measures and cuts text by the columns that it takes on a terminal. The widths of characters come from
 * get-east-asian-width, and grapheme clusters and emoji from Node's own Unicode data.
 */
import { eastAsianWidth } from "get-east-asian-width";
import { withoutStyles } from "../host/escape.ts";

/** Text in which each character takes one column. It never needs the segmenter, which is slow to create. */
export const isAscii = (text: string): boolean => /^[ -~]*$/.test(text);

const ZERO_WIDTH = /[\p{Cc}\p{Cf}\p{Mn}\p{Me}\p{Zl}\p{Zp}]/u;
const EMOJI = /\p{Emoji_Presentation}/u;
/** A symbol that a variation selector, a keycap, a skin tone or a joiner turns into one picture. */
const EMOJI_SEQUENCE =
  /^\p{Emoji}(?:\ufe0f|\u20e3|\p{Emoji_Modifier}|\u200d\p{Extended_Pictographic})/u;
/** Vowels and final consonants of Hangul, which are drawn within their syllable's two columns. */
const JOINING_JAMO = /(?<!^)[\u1160-\u11ff\ud7b0-\ud7ff]/g;

function codePointWidth(character: string): number {
  if (ZERO_WIDTH.test(character)) return 0;
  return EMOJI.test(character) ? 2 : eastAsianWidth(character.codePointAt(0) ?? 0);
}

/** The sum over all code points, which counts each part of an emoji sequence. etcdctl measures like this. */
export function codePointsWidth(text: string): number {
  if (isAscii(text)) return text.length;
  let width = 0;
  for (const character of text) width += codePointWidth(character);
  return width;
}

export interface Grapheme {
  readonly text: string;
  readonly width: number;
}

const WINDOW = 256;
let segmenter: Intl.Segmenter | undefined;

/** The characters as a reader sees them. Text is cut and wrapped only between them. */
export function* graphemesOf(text: string): Generator<Grapheme, void, void> {
  // The locale is fixed, because the default one depends on LANG.
  segmenter ??= new Intl.Segmenter("en");
  // Each step of Node's segmenter copies its whole input, so long text is given to it in windows.
  for (let start = 0, size = WINDOW; start < text.length; ) {
    const isLast = start + size >= text.length;
    const found = Array.from(
      segmenter.segment(text.slice(start, start + size)),
      ({ segment }) => segment,
    );
    // The window may end within a surrogate pair that continues the cluster before it.
    const complete = isLast ? found : found.slice(0, -2);
    size = complete.length === 0 ? 2 * size : WINDOW;
    for (const cluster of complete) {
      start += cluster.length;
      yield { text: cluster, width: clusterWidth(cluster) };
    }
  }
}

function clusterWidth(cluster: string): number {
  if (EMOJI_SEQUENCE.test(cluster) || EMOJI.test(cluster)) return 2;
  return codePointsWidth(cluster.replace(JOINING_JAMO, ""));
}

/** Styles take no room. */
export function displayWidth(styled: string): number {
  if (isAscii(styled)) return styled.length;
  const text = withoutStyles(styled);
  let width = 0;
  for (const grapheme of graphemesOf(text)) width += grapheme.width;
  return width;
}

/** Shortens text without styles to at most `width` columns. Ends with "…" if something is missing. */
export function cut(text: string, width: number): string {
  if (isAscii(text)) {
    return text.length <= width ? text : `${text.slice(0, Math.max(0, width - 1))}…`;
  }
  let [short, taken] = ["", 0];
  for (const grapheme of graphemesOf(text)) {
    taken += grapheme.width;
    if (taken > width) return `${short}…`;
    if (taken < width) short += grapheme.text;
  }
  return text;
}

const padding = (text: string, width: number): string =>
  " ".repeat(Math.max(0, width - displayWidth(text)));

/** The text at the right end of its column. */
export const atRight = (text: string, width: number): string => padding(text, width) + text;

export const atLeft = (text: string, width: number): string => text + padding(text, width);
