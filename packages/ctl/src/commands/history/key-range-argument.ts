/** Returns the key range that a history command operates on: one key or, with `--prefix`, a prefix. */
import type { KeyRange } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { singleKeyRange, prefixRange } from "../../input/key-range.ts";

export function keyRangeArgument(command: string, { args, flags }: CommandContext): KeyRange {
  const [key] = args;
  if (args.length > 1) throw badArguments(`${command} takes one key, or one prefix with --prefix`);
  if (flags.bool("prefix")) return prefixRange(key ?? "");
  if (key === undefined || key === "") throw badArguments(`${command} requires a key or --prefix`);
  return singleKeyRange(key);
}
