/** One step of a remedy: prose, commands, and the effects by which other code may filter it. */
import { type CommandName, SuggestedCommand } from "./suggested-command.ts";

/** "discard" gives up a member or its data, and "restart" stops a member's process. */
export type Effect = "discard" | "restart";
export type Step = string | SuggestedCommand | CompoundStep;

const DISCARDING_COMMANDS: readonly CommandName[] = [
  "member remove",
  "member replace",
  "cluster rescue",
  "snapshot restore",
];

export class CompoundStep {
  readonly parts: readonly Step[];
  readonly effect: Effect | undefined;

  constructor(parts: readonly Step[], effect?: Effect) {
    this.parts = parts;
    this.effect = effect;
  }

  toString(): string {
    return this.parts.join("");
  }

  toJSON(): string {
    return this.toString();
  }
}

/** A template tag that keeps its commands as values: step`to find one: ${kvorumctl("top")}`. */
export function step(
  texts: TemplateStringsArray,
  ...values: readonly (Step | number)[]
): CompoundStep {
  const parts = values.map((value) => (typeof value === "number" ? String(value) : value));
  return new CompoundStep(texts.flatMap((text, i) => [text, parts[i] ?? ""]));
}

/** Marks prose with an effect. A command's effect follows from its name. */
export function withEffect(effect: Effect, text: Step): CompoundStep {
  return new CompoundStep([text], effect);
}

export function hasEffect(advice: Step, effect: Effect): boolean {
  if (typeof advice === "string") return false;
  if (advice instanceof SuggestedCommand) {
    return effect === "discard" && DISCARDING_COMMANDS.includes(advice.name);
  }
  return advice.effect === effect || advice.parts.some((part) => hasEffect(part, effect));
}

export function flattenStep(advice: Step): (string | SuggestedCommand)[] {
  return advice instanceof CompoundStep ? advice.parts.flatMap(flattenStep) : [advice];
}
