/** Tells whether a cluster's members replace themselves, in which case a member needs no invitation. */
import type { MemberDetails } from "@kvorum/proto";

/** Any member may become the leader, which admits others only if it has the flag. */
export function usesAutoJoin(reports: readonly (MemberDetails | undefined)[]): boolean {
  const flags = new Set(reports.map((about) => about?.autoJoin));
  return flags.has(true) && !flags.has(false);
}
