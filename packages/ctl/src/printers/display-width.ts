/**
 * Measures, truncates and pads text by terminal columns. Importing string-width builds a segmenter and large regular
 * expressions, so `put` and `get` must not import this module statically.
 */
import stringWidth from "string-width";
import { withoutStyles } from "../io/escape.ts";

/** True for printable ASCII, where every character is one column wide and no segmentation is needed. */
export const isPrintableAscii = (text: string): boolean => /^[ -~]*$/.test(text);

const CACHE_SIZE_MAX = 20_000;
const clusterWidths = new Map<string, number>();

/** Cached, because each call to string-width runs the segmenter, which takes about 10 µs. */
function clusterWidth(cluster: string): number {
  return clusterWidths.getOrInsertComputed(cluster, () => {
    if (clusterWidths.size === CACHE_SIZE_MAX) clusterWidths.clear();
    return stringWidth(cluster);
  });
}

/** The code points that etcdctl treats as zero-width. string-width also treats fillers and lone surrogates that way. */
const ETCDCTL_ZERO_WIDTH = /[\p{Cc}\p{Cf}\p{Mn}\p{Me}\p{Zl}\p{Zp}]/u;
/** Two columns wide in etcdctl but not in string-width: regional indicators (flag emoji) and two Hangul fillers. */
const ETCDCTL_WIDE = /[\p{Regional_Indicator}\u115f\u3164]/u;

/** Sums the widths of all code points, as etcdctl does. Each part of an emoji sequence counts. */
export function codePointsWidth(text: string): number {
  if (isPrintableAscii(text)) return text.length;
  let width = 0;
  for (const character of text) {
    if (ETCDCTL_ZERO_WIDTH.test(character)) continue;
    width += ETCDCTL_WIDE.test(character) ? 2 : Math.max(1, clusterWidth(character));
  }
  return width;
}

export interface Grapheme {
  readonly text: string;
  readonly width: number;
}

/** Each step of Node's segmenter copies its whole input, so long text is segmented in windows of this length. */
const WINDOW = 256;
let segmenter: Intl.Segmenter | undefined;

export function* splitGraphemes(text: string): Generator<Grapheme, void, void> {
  // The locale is fixed because the default depends on LANG.
  segmenter ??= new Intl.Segmenter("en");
  for (let start = 0, size = WINDOW; start < text.length;) {
    const isLast = start + size >= text.length;
    const clusters = Array.from(
      segmenter.segment(text.slice(start, start + size)),
      ({ segment }) => segment,
    );
    // Leave the last two clusters for the next window: this window may end in the middle of a surrogate pair, whose
    // character may belong to the cluster before it.
    const complete = isLast ? clusters : clusters.slice(0, -2);
    size = complete.length === 0 ? 2 * size : WINDOW;
    for (const cluster of complete) {
      start += cluster.length;
      yield { text: cluster, width: clusterWidth(cluster) };
    }
  }
}

/** Returns the width in terminal columns, ignoring style markers. */
export function displayWidth(styled: string): number {
  if (isPrintableAscii(styled)) return styled.length;
  let width = 0;
  for (const grapheme of splitGraphemes(withoutStyles(styled))) width += grapheme.width;
  return width;
}

/** Truncates unstyled text to at most `width` columns. Truncated text ends with "…". */
export function truncate(text: string, width: number): string {
  if (isPrintableAscii(text)) {
    return text.length <= width ? text : `${text.slice(0, Math.max(0, width - 1))}…`;
  }
  let [truncated, usedWidth] = ["", 0];
  for (const grapheme of splitGraphemes(text)) {
    usedWidth += grapheme.width;
    if (usedWidth > width) return `${truncated}…`;
    if (usedWidth < width) truncated += grapheme.text;
  }
  return text;
}

const padding = (text: string, width: number): string =>
  " ".repeat(Math.max(0, width - displayWidth(text)));

export const alignRight = (text: string, width: number): string => padding(text, width) + text;

export const alignLeft = (text: string, width: number): string => text + padding(text, width);
