import type { CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { Check } from "../../diagnosis/finding.ts";

/** Applies `--skip`. */
export function skipChecks({ flags }: CommandContext, checks: readonly Check[]): readonly Check[] {
  const skipped = flags.strings("skip");
  const unknown = skipped.find((name) => checks.every((check) => check.name !== name));
  if (unknown !== undefined) {
    const names = checks.map(({ name }) => name).join(", ");
    throw badArguments(`--skip: unknown check ${JSON.stringify(unknown)}; the checks are ${names}`);
  }
  return checks.filter(({ name }) => !skipped.includes(name));
}
