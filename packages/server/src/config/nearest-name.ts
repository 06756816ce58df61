import { closest, distance } from "fastest-levenshtein";

/**
 * Suggests a known name for a misspelled one: either one that it is a prefix of, or one within a small edit
 * distance.
 */
export function nearestName(written: string, known: readonly string[]): string | undefined {
  const longer = written === "" ? undefined : known.find((name) => name.startsWith(written));
  const nearest = longer ?? closest(written, known);
  const isNear = longer !== undefined || distance(written, nearest) <= written.length / 4;
  return isNear ? nearest : undefined;
}
