import { closest, distance } from "fastest-levenshtein";

/**
 * Suggests a known name for a misspelled one: a name that starts with `input`, or else one within a small edit
 * distance.
 */
export function nearestName(input: string, known: readonly string[]): string | undefined {
  const prefixMatch = input === "" ? undefined : known.find((name) => name.startsWith(input));
  const nearest = prefixMatch ?? closest(input, known);
  const isNear = prefixMatch !== undefined || distance(input, nearest) <= input.length / 4;
  return isNear ? nearest : undefined;
}
