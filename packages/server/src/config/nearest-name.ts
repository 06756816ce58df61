import { closest, distance } from "fastest-levenshtein";

/** A transposition counts as two edits, which is too many for a short name. */
const sortLetters = (text: string): string => text.split("").toSorted().join("");

/**
 * Suggests a known name for a misspelled one: a name that starts with `input`, or else one within a small edit
 * distance.
 */
export function nearestName(input: string, known: readonly string[]): string | undefined {
  const prefixMatch = input === "" ? undefined : known.find((name) => name.startsWith(input));
  const nearest = prefixMatch ?? closest(input, known);
  const isNear =
    prefixMatch !== undefined ||
    distance(input, nearest) <= input.length / 4 ||
    sortLetters(input) === sortLetters(nearest);
  return isNear ? nearest : undefined;
}
