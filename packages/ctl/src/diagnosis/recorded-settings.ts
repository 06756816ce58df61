import type { RecordedBackupSettings } from "@kvorum/proto";
import { type ClusterState, responsiveMembers } from "./observations.ts";

/** Returns the last archiver's settings, as the most up-to-date member that reports them has them. */
export function findRecordedSettings(state: ClusterState): RecordedBackupSettings | undefined {
  return responsiveMembers(state)
    .toSorted(([, a], [, b]) => b.raftAppliedIndex - a.raftAppliedIndex)
    .flatMap(([{ about }]) => about?.backupSettings ?? [])[0];
}
