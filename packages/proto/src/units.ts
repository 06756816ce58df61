/** Parses sizes and durations in flags, environment variables, configuration files and cluster settings. */

const SIZE = /^(\d+(?:\.\d+)?) ?([kmgt]i?b|b|)$/i;
const UNIT_LETTERS = "bkmgt";

/** Parses `8GiB`, `1.5 GB` or a plain number of bytes. Returns undefined for anything else. */
export function parseSize(text: string): number | undefined {
  const [, amount = "", unit = ""] = SIZE.exec(text) ?? [];
  if (amount === "") return undefined;
  const base = /^.i/i.test(unit) ? 1024 : 1000;
  const bytes =
    Number(amount) * base ** Math.max(0, UNIT_LETTERS.indexOf(unit.charAt(0).toLowerCase()));
  return bytes <= Number.MAX_SAFE_INTEGER ? Math.round(bytes) : undefined;
}

/**
 * Like `parseSize`, but requires a unit. For flags whose plain numbers follow Go's rules, in which `010` is eight and
 * `1.5` is an error.
 */
export function parseSizeWithUnit(text: string): number | undefined {
  return /b$/i.test(text) ? parseSize(text) : undefined;
}

const SECOND_NS = 1e9;
const HOUR_NS = 3600 * SECOND_NS;
const DURATION_NS_MAX = 2 ** 63;
const UNIT_NS: ReadonlyMap<string, number> = new Map([
  ["ns", 1],
  ["us", 1e3],
  ["µs", 1e3],
  ["μs", 1e3],
  ["ms", 1e6],
  ["s", SECOND_NS],
  ["m", 60 * SECOND_NS],
  ["h", HOUR_NS],
  ["d", 24 * HOUR_NS],
  ["w", 7 * 24 * HOUR_NS],
]);
/** Further fractional digits are worth less than a nanosecond, even if the unit is weeks. */
const FRACTION_DIGITS_MAX = 15;

/** The failures that Go's error messages distinguish. */
export type DurationError =
  | { readonly failure: "invalid" | "missingUnit" }
  | { readonly failure: "unknownUnit"; readonly unit: string };

export type ParsedDuration =
  { readonly nanoseconds: number; readonly failure?: undefined } | DurationError;

/** Parses a Go duration (`1h30m`, `-1.5s`, `0`), extended with 24-hour days and weeks (`1d12h`, `2w`). */
export function parseDuration(text: string): ParsedDuration {
  let rest = text.replace(/^[+-]/, "");
  if (rest === "0") return { nanoseconds: 0 };
  let total = 0;
  do {
    const [part = "", whole = "", fraction = "", unit = ""] =
      /^(\d*)(?:\.(\d*))?([^\d.]*)/.exec(rest) ?? [];
    if (whole === "" && fraction === "") return { failure: "invalid" };
    if (unit === "") return { failure: "missingUnit" };
    const unitNs = UNIT_NS.get(unit);
    if (unitNs === undefined) return { failure: "unknownUnit", unit };
    // The fraction is scaled separately, as in Go, because 4.35 * 1e9 is not a whole number in floating point.
    const digits = fraction.slice(0, FRACTION_DIGITS_MAX);
    total += Number(whole) * unitNs + Math.trunc(Number(digits) * (unitNs / 10 ** digits.length));
    rest = rest.slice(part.length);
  } while (rest !== "");
  if (total >= DURATION_NS_MAX) return { failure: "invalid" };
  return { nanoseconds: text.startsWith("-") ? -total : total };
}

/** Returns undefined if the text is not a duration. */
export function parseDurationMs(text: string): number | undefined {
  const parsed = parseDuration(text);
  return parsed.failure === undefined ? parsed.nanoseconds / 1e6 : undefined;
}

/**
 * Rewrites days and weeks in units that etcd can read: `1d12h` becomes `36h`. Any other text
 * is returned unchanged.
 */
export function toGoDuration(text: string): string {
  const parsed = parseDuration(text);
  if (parsed.failure !== undefined || !/[dw]/.test(text)) return text;
  const { nanoseconds } = parsed;
  const unit = ["h", "m", "s"].find((name) => nanoseconds % (UNIT_NS.get(name) ?? 1) === 0) ?? "ns";
  return `${nanoseconds / (UNIT_NS.get(unit) ?? 1)}${unit}`;
}
