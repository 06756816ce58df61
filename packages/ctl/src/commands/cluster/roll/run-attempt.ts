/** Runs the operator's command for one member, and records its start and its outcome in the journal. */
import { readEtcdFlags } from "../../../diagnosis/inherited-differences.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import type { ProgramFailure } from "../../../io/run-program.ts";
import { type MemberCommand, runMemberCommand, type RunOptions } from "./member-command.ts";
import type { MigrationSteps } from "./migration-steps.ts";
import type { RollJournal } from "./roll-journal.ts";
import { beginAttempt } from "./roll-plan.ts";

export interface AttemptOptions extends RunOptions {
  /** Set if the command is `migrate switch` or `migrate revert`. */
  readonly migration?: MigrationSteps | undefined;
}

export async function runAttempt(
  member: MemberState,
  command: MemberCommand,
  journal: Pick<RollJournal, "get" | "set">,
  options: AttemptOptions,
): Promise<ProgramFailure | undefined> {
  const earlier = journal.get(member.id);
  const etcdFlags = readEtcdFlags(member) ?? earlier?.etcdFlags;
  const attempt = { ...beginAttempt(member, earlier, Date.now()), etcdFlags };
  await journal.set(member.id, attempt);
  const failure = await (options.migration?.commit(command, options) ??
    runMemberCommand(command, options));
  if (!options.signal.aborted) await journal.set(member.id, { ...attempt, hasSucceeded: !failure });
  return failure;
}
