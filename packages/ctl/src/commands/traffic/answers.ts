/** Prints what the members answered, and makes the members that did not answer visible to people and scripts. */
import type { CommandContext } from "../../command.ts";
import { CtlError, SilentExit } from "../../ctl-error.ts";
import {
  type Answer,
  failuresOf,
  type MemberFailure,
} from "../../diagnosis/traffic/member-finder.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Listing } from "../../report.ts";

/** Returns "m1, m2: connection refused; m3: no response". */
export function formatFailures(failures: readonly MemberFailure[]): string {
  const groups = [...Map.groupBy(failures, ({ reason }) => reason)];
  return groups
    .map(([reason, group]) => `${group.map(({ member }) => member).join(", ")}: ${reason}`)
    .join("; ");
}

/** Throws unless at least one member answered. */
export function requireAnyAnswer(answers: readonly Answer<unknown>[]): void {
  const failures = failuresOf(answers);
  if (failures.length < answers.length) return;
  const isUnsupported = answers.every(
    ({ result }) => "missing" in result && result.kind === "unsupported",
  );
  const code = isUnsupported ? ExitCode.badFeature : ExitCode.error;
  throw new CtlError(code, formatFailures(failures));
}

/** Prints the listing, then names each member that it lacks, and in that case ends the command with status 7. */
export async function printAnswers(
  { io, print }: CommandContext,
  answers: readonly Answer<unknown>[],
  listing: Listing,
): Promise<undefined> {
  await print(listing);
  const failures = failuresOf(answers);
  for (const { member, reason } of failures) io.err(`${member} is missing: ${reason}\n`);
  if (failures.length > 0) throw new SilentExit(ExitCode.attention);
}
