/** Derives from a command's usage line how many arguments it reads. etcdctl's commands ignore the rest. */
import type { CommandSpec } from "./command-spec.ts";
import type { ScannedArguments } from "./scan-arguments.ts";

const PLACEHOLDER = /<[^>]*>|\[[^\]]*\]/g;
/** Options, flags with their values, and remarks. */
const NOT_POSITIONAL = /\[options\]|--[\w-]+ <[^>]*>|\([^)]*\)/g;

/** Returns 0 if the number of arguments is variable, or if the command has its own rule. */
export function countExtraArguments(
  { use, selectors, argumentRule }: CommandSpec,
  { args, dashIndex }: ScannedArguments,
): number {
  const [own = "", program] = use.split("[--]");
  if (selectors !== undefined || argumentRule !== undefined || /\.\.\.|\|/.test(own)) return 0;
  const expected = own.replaceAll(NOT_POSITIONAL, "").match(PLACEHOLDER)?.length ?? 0;
  const given = program === undefined ? args.length : (dashIndex ?? args.length);
  return Math.max(0, given - expected);
}
