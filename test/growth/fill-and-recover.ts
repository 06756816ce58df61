/** Members fill up until they reject writes, are killed and restarted, compact, and accept writes again. */
import assert from "node:assert/strict";
import { type Client, createClient } from "@kvorum/client";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { withRetry } from "../soak/churn.ts";
import { type AgedStore, isOutOfMemory } from "./aged-store.ts";

const LONG_WAIT = { timeoutMs: 600_000, intervalMs: 500 };

export interface MemoryLimit {
  kill(member: Member): Promise<void>;
  /** Describes the peak usage. Rejects if a member has exceeded the limit. */
  check(): Promise<string>;
}

export interface GrowthRun {
  /** Its members have not been started. */
  readonly cluster: Cluster;
  readonly store: AgedStore;
  readonly limit: MemoryLimit;
  readonly log: (line: string) => void;
}

async function start({ members }: Cluster): Promise<void> {
  for (const member of members) member.spawn();
  await Promise.all(members.map((member) => member.ready(LONG_WAIT.timeoutMs)));
}

async function compact(client: Client): Promise<void> {
  const { revision } = (await withRetry(() => client.kv.range({ key: "x" }))).header!;
  await withRetry(() => client.kv.compact({ revision, physical: true })).catch((error) => {
    if (!(error instanceof EtcdError && error.is(EtcdErrors.compacted))) throw error;
  });
}

/** These flags make a member need a snapshot after a short absence. */
const SHORT_LOG = { "snapshot-count": "100", "snapshot-catchup-entries": "100" };

/** A full member has no room for the index of a snapshot beside its own. */
async function sendSnapshot(cluster: Cluster, limit: MemoryLimit, client: Client): Promise<void> {
  const lagging = cluster.member(0);
  await limit.kill(lagging);
  for (let i = 0; i < 1000; i++) await withRetry(() => client.kv.deleteRange({ key: "absent" }));
  lagging.spawn();
  await lagging.ready(LONG_WAIT.timeoutMs);
  await lagging.waitForLog("restored snapshot");
}

export async function fillAndRecover({ cluster, store, limit, log }: GrowthRun): Promise<void> {
  const urls = cluster.members.map(({ flags }) => flags["advertise-client-urls"]!);
  const clients = urls.map((url) =>
    createClient({ endpoints: [url], commandTimeoutMs: LONG_WAIT.timeoutMs }),
  );
  const first = clients[0]!;
  const onAll = <T>(work: (client: Client, i: number) => Promise<T>): Promise<T[]> =>
    Promise.all(clients.map(work));
  const phase = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    await work();
    await onAll((client) => store.verify(client));
    for (const member of cluster.members) assert.ok(member.running, `${member.name} has exited`);
    log(`${name}: ${await limit.check()}`);
  };
  const put = (client: Client): Promise<unknown> => client.kv.put({ key: "probe" });
  const isRejected = (client: Client): Promise<boolean> =>
    put(client).then(() => false, isOutOfMemory);
  try {
    await start(cluster);
    await phase("filled", async () => {
      // The first rejection may end once the buffers of the writes in flight are free.
      do await Promise.all([store.fill(first), store.fill(first)]);
      while ((await onAll(isRejected)).includes(false));
      log(store.summary);
    });
    await phase("restarted", async () => {
      await Promise.all(cluster.members.map((member) => limit.kill(member)));
      for (const { flags } of cluster.members) Object.assign(flags, SHORT_LOG);
      await start(cluster);
    });
    if (clients.length >= 3) {
      await phase("caught up", () => sendSnapshot(cluster, limit, clients[1]!));
    }
    await phase("compacted", () => compact(first));
    await phase("filled again", () => store.fill(first));
    await phase("deleted", () => store.shrink(first));
    await phase("recovered", async () => {
      await compact(first);
      await onAll((client) => waitFor(() => put(client), "writes to be accepted", LONG_WAIT));
      await onAll((client) => store.writeBatch(client));
    });
    const hashes = await onAll((client, i) => client.maintenance.hashKV(urls[i]!, 0));
    assert.equal(new Set(hashes.map(({ hash }) => hash)).size, 1, "the members differ");
  } catch (error) {
    log(cluster.logs(12));
    throw error;
  } finally {
    for (const client of clients) client.close();
    await Promise.allSettled(cluster.members.map((member) => limit.kill(member)));
    await cluster.dispose();
  }
}
