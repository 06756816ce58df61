/**
 * Selects the log entries that go into the archive. Every archiver must select the same bytes, because a restore
 * compares the entries that two of them wrote.
 */
import { BackupChange } from "@kvorum/proto";
import type { ArchivedEntry } from "../../backup-archive/log-frame.ts";
import type { Entry } from "../../raft/messages.ts";
import { ENTRY_KINDS } from "../entry-kinds.ts";
import { decodeRaftRequest, encodeRaftRequest, peekRequestKind } from "../raft-request.ts";

export function toArchivedEntry({ index, type, data }: Entry): ArchivedEntry | undefined {
  const kind = type === "EntryNormal" ? peekRequestKind(data) : undefined;
  if (kind === undefined || !ENTRY_KINDS[kind].isArchived) return undefined;
  if (kind !== "backup") return { index, data };
  // Only the hash and the time of an archiver's report matter. The time bounds that of writes from a slow clock.
  const { id, request } = decodeRaftRequest(data);
  if (request?.kind !== "backup") return undefined;
  const message = BackupChange.create({ hash: request.message.hash });
  return { index, data: encodeRaftRequest(id, { ...request, message }) };
}
