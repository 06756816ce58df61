import type { RaftRequestKind } from "./raft-request.ts";

/** The request kinds added after Kvorum's first release. */
export type NewRequestKind = Extract<
  RaftRequestKind,
  "historyPurge" | "invitation" | "settingsChange" | "backup" | "liveRestore"
>;

/**
 * The first release that supports each request kind. Older members ignore such entries, so the request is rejected
 * while the cluster has an older member. Once the log contains such an entry, replication to older members stops.
 */
export const SUPPORTED_SINCE: Readonly<Record<NewRequestKind, string>> = {
  historyPurge: "0.2.0",
  invitation: "0.2.0",
  settingsChange: "0.2.0",
  backup: "0.3.0",
  liveRestore: "0.3.0",
};

/** The first release that can open a store with blob files. */
export const BLOB_FILES_SINCE = "0.3.0";

/** Returns undefined for a request that all releases support. */
export function getMinRelease(kind: RaftRequestKind): string | undefined {
  const since: Partial<Record<RaftRequestKind, string>> = SUPPORTED_SINCE;
  return since[kind];
}
