/** Lists what a release must pass. */
import type { Part, Scope } from "./step.ts";
import { suiteParts } from "./suite-parts.ts";
import { taskParts } from "./task-parts.ts";

export function listParts(scope: Scope): Part[] {
  return [...suiteParts(scope), ...taskParts(scope)];
}

/** Each word is the name of a part, or else a part of a step's name. Without words, everything is selected. */
export function selectParts(parts: readonly Part[], words: readonly string[]): readonly Part[] {
  if (words.length === 0) return parts;
  const all = parts.flatMap(({ steps }) => steps);
  const selected = words.flatMap((word) => {
    const part = parts.find(({ name }) => name === word);
    const steps = part?.steps ?? all.filter(({ name }) => name.includes(word));
    if (steps.length > 0) return steps;
    const names = parts.map(({ name }) => name).join(", ");
    throw new Error(
      `no part or step matches "${word}"; the parts are ${names}, and --full adds steps`,
    );
  });
  return parts
    .map((part) => ({ ...part, steps: part.steps.filter((step) => selected.includes(step)) }))
    .filter(({ steps }) => steps.length > 0);
}
