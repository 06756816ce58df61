/** Advises how to resume the continuous backup of the cluster that another was restored from. */
import type { BackupStatus, RecordedBackupSettings } from "@kvorum/proto";
import {
  adviseResume,
  formatResumeCaveat,
  formatResumeLines,
  RESUME_CONDITION,
} from "@kvorum/proto/text";
import { type Step, step } from "./step.ts";
import { kvorumctl } from "./suggested-command.ts";

export function resumeStep(recorded: RecordedBackupSettings | undefined): Step {
  const advice = adviseResume(recorded);
  return step`resume it ${RESUME_CONDITION}${formatResumeCaveat(advice)}: ${kvorumctl("config set", advice.args)}`;
}

/** Returns undefined if the data has never had continuous backup. */
export function findResumeStep({ lineage, recordedSettings }: BackupStatus): Step | undefined {
  if (lineage === "") return undefined;
  return resumeStep(Object.fromEntries(recordedSettings.map(({ flag, value }) => [flag, value])));
}

/** The invocation's context and the current one may belong to the old cluster, so the command uses neither. */
export function offlineResumeLines(recorded: RecordedBackupSettings | undefined): string[] {
  if (recorded === undefined) return [];
  const advice = adviseResume(recorded);
  const command = kvorumctl("config set", advice.args, { endpoints: "RESTORED_MEMBER_URL" });
  return formatResumeLines(advice, String(command.standalone()));
}
