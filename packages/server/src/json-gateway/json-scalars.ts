/** Parses scalar JSON values following the rules of Go's `protojson`. Invalid values yield undefined. */

/** Node.js silently skips invalid base64 characters, so this detects them by checking the decoded length. */
function decodeDigits(digits: string): Buffer | undefined {
  const bytes = Buffer.from(digits, "base64");
  const isComplete =
    digits.length % 4 !== 1 && bytes.length === Math.floor((digits.length * 3) / 4);
  return isComplete ? bytes : undefined;
}

/**
 * Decodes standard or URL-safe base64, but not a mix of the two. Line breaks are ignored, with one quirk copied from
 * Go: padding is required if the length including line breaks is a multiple of four, and rejected otherwise.
 */
export function parseBase64(text: string): Buffer | undefined {
  const has = (character: string): boolean => text.includes(character);
  if ((has("-") || has("_")) && (has("+") || has("/"))) return undefined;
  const digits = has("\n") || has("\r") ? text.replaceAll(/[\r\n]/g, "") : text;
  if (text.length % 4 !== 0) return decodeDigits(digits);
  return digits.length % 4 === 0 ? decodeDigits(digits.replace(/={1,2}$/, "")) : undefined;
}

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** A 64-bit integer has at most 20 digits. The length limit leaves ample room for other notations. */
const [DIGITS_MAX, LENGTH_MAX] = [20, 100];

/** Parses a JSON number with an integer value, in any notation, such as `1e3` or `5.0`. */
function parseIntegral(text: string): bigint | undefined {
  const parts = text.length > LENGTH_MAX ? null : NUMBER.exec(text);
  if (parts === null) return undefined;
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = parts;
  const decimals = fraction.replace(/0+$/, "");
  const digits = (whole + decimals).replace(/^0+/, "");
  if (digits === "") return 0n;
  const shift = Number(exponent) - decimals.length;
  if (digits.length + shift > DIGITS_MAX) return undefined;
  if (shift >= 0) return BigInt(sign + digits + "0".repeat(shift));
  return /^0+$/.test(digits.slice(shift)) ? BigInt(sign + digits.slice(0, shift)) : undefined;
}

const BOUNDS: Readonly<Record<string, readonly [bigint, bigint]>> = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};

export function parseInteger(text: string, kind: string): bigint | undefined {
  const integer = parseIntegral(text);
  const [min, max] = BOUNDS[kind]!;
  return integer !== undefined && integer >= min && integer <= max ? integer : undefined;
}
