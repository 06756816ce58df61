import { distance } from "fastest-levenshtein";

const SUGGESTIONS_MAX = 3;

/** Counts a transposition of two adjacent letters as one edit. */
function countEdits(typed: string, known: string): number {
  let edits = distance(typed, known);
  for (let i = 1; i < Math.min(typed.length, known.length + 1); i++) {
    const swapped = typed.slice(0, i - 1) + typed[i]! + typed[i - 1]! + typed.slice(i + 1);
    edits = Math.min(edits, 1 + distance(swapped, known));
  }
  return edits;
}

/** Returns the names that are closest to a mistyped one, or else those that begin or end like it. */
export function suggest(text: string, names: readonly string[]): string[] {
  const typed = text.toLowerCase();
  const scored = [...new Set(names)].map((name) => ({ name, edits: countEdits(typed, name) }));
  // Almost any short word is within two edits of a name such as `ls`.
  const near = scored.filter(({ name, edits }) => edits <= Math.max(1, name.length / 3));
  const fewest = Math.min(...near.map(({ edits }) => edits));
  const found =
    near.length > 0
      ? near.filter(({ edits }) => edits === fewest)
      : scored.filter(
          ({ name }) =>
            name.startsWith(typed) || typed.startsWith(name) || name.endsWith(`-${typed}`),
        );
  return found.slice(0, SUGGESTIONS_MAX).map(({ name }) => name);
}
