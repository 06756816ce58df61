/** Tells the cluster that a snapshot is stored, so that it counts as a backup. */
import type { SnapshotProvenance } from "@kvorum/proto";
import { formatError } from "../../format-error.ts";
import type { Io } from "../../io/io.ts";
import { logWarning } from "../../io/log.ts";
import type { Session } from "../../session/session.ts";

/** A load balancer may pass the report to members that ignore it, such as etcd's during a migration. */
const ATTEMPTS = 16;

/** Never rejects, because the snapshot is valid without the report. Any member accepts it. */
export async function reportStoredSnapshot(
  session: Pick<Session, "call" | "client">,
  io: Io,
  { endpoint, provenance }: { readonly endpoint: string; readonly provenance: SnapshotProvenance },
): Promise<void> {
  const { clusterId, isConfirmed, isPartial, release } = provenance;
  // etcd keeps no record.
  if (!isConfirmed || isPartial || !release.startsWith("Kvorum ")) return;
  const done = new AbortController();
  const report = async (target?: string): Promise<void> => {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const isRecorded = await session.call((options) =>
        session.client.maintenance.recordBackup(BigInt(`0x${clusterId}`), target, {
          ...options,
          signal: done.signal,
        }),
      );
      if (isRecorded) return;
    }
  };
  try {
    await report(endpoint).catch(async (error: unknown) => {
      // A load balancer spreads concurrent calls, so a member that hangs cannot get them all.
      await Promise.any([report(), report(), report()]).catch(() => {
        throw error;
      });
    });
  } catch (error) {
    logWarning(
      io,
      `the snapshot is saved, but monitoring will not count it, because no member could be told: ${formatError(error)}`,
    );
  } finally {
    done.abort();
  }
}
