/** `migrate finalize`: ends a migration from etcd. */
import { EtcdErrors, hasStatus, Migration } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { refuse } from "../../ctl-error.ts";
import { isMigrating, responsiveMembers } from "../../diagnosis/observations.ts";
import { confirmOrAbort, requireInteractive } from "../../io/confirm.ts";
import { FAST_POLL_MS, pause } from "../../io/pause.ts";
import { resultReport } from "../shared/result.ts";
import { observeCluster, type ObservedCluster, requireSafe } from "./observe.ts";

const HASH_ATTEMPTS = 9;
/** Hashing reads the whole store, which can take longer than `--command-timeout`. */
const HASH_TIMEOUT_MS = 600_000;

function checkMembers({ state }: ObservedCluster): void {
  for (const { name, status, about } of state.members) {
    if ("missing" in status) {
      throw refuse(`${name} does not respond (${status.missing}): start or remove it`);
    }
    if (about === undefined) {
      throw refuse(`${name} still runs etcd: restart it as kvorum --adopt-etcd-data, or remove it`);
    }
    if (about.migration?.isShadow === true) {
      throw refuse(
        `${name} is a shadow member: run ${kvorumctl("migrate promote")} or ${kvorumctl("migrate remove-shadow")}`,
      );
    }
  }
}

/** Resolves to undefined if a lag or a compaction keeps the members from being compared. */
async function readHashes(
  { session: { client, call }, state }: ObservedCluster,
  isLatest: boolean,
): Promise<number[] | undefined> {
  const endpoints = responsiveMembers(state).map(([{ endpoint }]) => endpoint);
  const { header } = await call((options) => client.maintenance.status(endpoints[0]!, options));
  const revision = isLatest ? 0 : header!.revision;
  try {
    const responses = await Promise.all(
      endpoints.map((endpoint) =>
        client.maintenance.hashKV(endpoint, revision, { timeoutMs: HASH_TIMEOUT_MS }),
      ),
    );
    const scopes = responses.map(
      ({ compactRevision, hashRevision }) => `${compactRevision}-${hashRevision}`,
    );
    return new Set(scopes).size === 1 ? responses.map(({ hash }) => hash) : undefined;
  } catch (error) {
    if (hasStatus(error, EtcdErrors.futureRevision, EtcdErrors.compacted)) return undefined;
    throw error;
  }
}

async function checkHashes(cluster: ObservedCluster): Promise<void> {
  for (let attempt = 0; attempt < HASH_ATTEMPTS; attempt++) {
    // For the revision of a compaction, a member that has not restarted since returns the hash from before it.
    const hashes = await readHashes(cluster, attempt % 2 === 1);
    if (hashes === undefined) await pause(FAST_POLL_MS);
    else if (new Set(hashes).size === 1) return;
    else throw refuse(`the members hold different data: run ${kvorumctl("doctor")}`);
  }
  throw refuse(
    "the members' hashes cannot be compared, because one lags or is compacting: try again",
  );
}

export const migrateFinalize: Command = async (context) => {
  const cluster = await observeCluster(context);
  const { session, state } = cluster;
  const unchanged = resultReport(["No migration is in progress: nothing was changed"], {
    changed: false,
  });
  checkMembers(cluster);
  if (!isMigrating(state)) return unchanged;
  requireSafe(cluster);
  await session.checkWritable();
  requireInteractive(context.io);
  await checkHashes(cluster);
  const question = "After this, no etcd member can join the cluster. Continue?";
  await confirmOrAbort(context.io, question);
  const { client, call } = session;
  const { changed } = await call((options) => client.call(Migration.finalize, {}, options));
  const lines = ["The migration is finalized: all of Kvorum's features are available"];
  if (state.members.some(({ about }) => about?.etcdFiles !== undefined)) {
    lines.push(
      `The members still keep etcd's files, with the old values. To delete them: ${kvorumctl("migrate cleanup")}`,
    );
  }
  return changed ? resultReport(lines, { changed }) : unchanged;
};
