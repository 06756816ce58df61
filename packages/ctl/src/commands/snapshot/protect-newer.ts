/** Keeps an unconfirmed snapshot from replacing a newer one of the same cluster. */
import type { SnapshotProvenance } from "@kvorum/proto";
import { formatError } from "../../format-error.ts";
import { isObjectUrl } from "../../input/object-url.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { tryStat } from "../../io/file-identity.ts";
import type { Io } from "../../io/io.ts";
import { withOffline } from "../../offline.ts";

/** Resolves to the file's revision if the file is newer. Real data always outranks a rehearsal's. */
function findNewerRevision(
  file: string,
  saved: SnapshotProvenance,
  memberIds: readonly string[],
): Promise<number | undefined> {
  return withOffline(async (offline) => {
    const { provenance, members, removedMemberIds, index } = await offline.describeSnapshot(file);
    if (saved.isRehearsal === true) return provenance?.isRehearsal === true ? undefined : Infinity;
    // Older files have no cluster ID, and a restore changes it.
    const knownIds = [...members.map(({ id }) => id), ...removedMemberIds];
    // A member whose log is lost does not know its IDs, so the file may be of its cluster.
    if (
      saved.clusterId !== "0" &&
      provenance?.clusterId !== saved.clusterId &&
      ![saved.memberId, ...memberIds].some((id) => knownIds.includes(id))
    ) {
      return undefined;
    }
    const status = await offline.snapshotStatus(file);
    const revision = Math.max(status.revision, provenance?.revision ?? 1);
    // Changes to users and leases raise only the index.
    const lead = revision - saved.revision || Math.max(index, provenance?.index ?? 0) - saved.index;
    return lead > 0 ? revision : undefined;
  });
}

/** Also rejects if the existing file cannot be read, because it may be the newer one. */
export async function protectNewer(
  io: Io,
  path: string,
  saved: SnapshotProvenance,
  memberIds: readonly string[] = [],
): Promise<void> {
  if (saved.isConfirmed || (!isObjectUrl(path) && !(await tryStat(path))?.size)) return;
  const revision = await withSnapshotFile({ io, path }, (file) =>
    findNewerRevision(file, saved, memberIds),
  ).catch((error: unknown) => {
    if ((error as { cause?: { kind?: string } }).cause?.kind === "not-found") return undefined;
    const [reason] = formatError(error).split(/;|: name /);
    throw new Error(
      `the snapshot is unconfirmed, and cannot be compared with the one that it would replace (${reason}); save it under another name`,
    );
  });
  if (revision === undefined) return;
  if (saved.isRehearsal === true) {
    throw new Error(
      `${path} was kept, because the snapshot comes from a rehearsal; save it under another name`,
    );
  }
  const difference =
    revision > saved.revision
      ? `revision ${revision}, not ${saved.revision}`
      : "the same keys, but later log entries, such as changes to users or leases";
  throw new Error(
    `${path} holds newer data of this cluster than the unconfirmed snapshot (${difference}), and was kept; use a member that has a quorum, or another name`,
  );
}
