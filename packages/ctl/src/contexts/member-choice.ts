/** Decides whether a command may use the members that its context has learned. */
import type { FlagValues } from "../grammar/flag-values.ts";

/** `given`: the endpoints select the members that the command acts on. */
export type MemberChoice = "any" | "given";

const PER_ENDPOINT_COMMANDS = [
  "defrag",
  "endpoint health",
  "endpoint status",
  "endpoint hashkv",
  "check perf",
  "check datascale",
];

export function chooseMembers(commandName: string, flags: FlagValues): MemberChoice {
  const isSet = (name: string): boolean => flags.has(name) && flags.bool(name);
  if (PER_ENDPOINT_COMMANDS.includes(commandName)) return isSet("cluster") ? "any" : "given";
  if (flags.has("consistency") && flags.string("consistency") === "s") return "given";
  return "any";
}
