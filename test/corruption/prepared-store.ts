/** Prepares the data directory of a stopped member that has gone through compactions, and records its content. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { Etcd3, IKeyValue, IPutRequest } from "etcd3";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";

/** Number of concurrent transactions. */
const BATCH = 100;
/** Above this number of keys, puts are combined into transactions. */
export const MANY_KEYS = 10_000;

/** Everything that a client can read. */
export interface Content {
  readonly revision: string;
  readonly keys: readonly StoredKey[];
  /** The keys at an earlier revision. */
  readonly before: readonly StoredKey[];
  readonly leases: readonly string[];
  readonly members: readonly string[];
}

type StoredKey = readonly [key: string, value: string, revision: string, lease: string];

export interface StoreShape {
  readonly keys?: number;
  readonly valueBytes?: number;
  /** True to kill the member instead of stopping it, so that its final checkpoint and index image are missing. */
  readonly isKilled: boolean;
}

export interface PreparedStore {
  readonly cluster: Cluster;
  readonly dataDir: string;
  readonly content: Content;
  /** The number of revisions between `content.before` and `content.revision`. */
  readonly revisionsBack: number;
  /** The store and WAL files, relative to the data directory. */
  readonly files: readonly string[];
}

export async function prepareStore({
  keys = 600,
  valueBytes = 1500,
  isKilled,
}: StoreShape): Promise<PreparedStore> {
  const revisionsBack = Math.min(50, keys);
  const cluster = await Cluster.start({ size: 1, flags: { "snapshot-count": "200" } });
  const member = cluster.member(0);
  const client = cluster.clientOf(member);
  await client.lease(6_000, { autoKeepAlive: false }).put("leased").value("held");
  for (let round = 0; round < 3; round++) {
    await write(client, { round, keys, valueBytes, deleted: revisionsBack });
    const { header } = await client.getAll().limit(1).exec();
    const revision = String(Number(header.revision) - 2 * revisionsBack);
    await client.kv.compact({ revision, physical: true });
    if (round === 0) await client.maintenance.defragment();
    // The restart flushes the engine's log to a table and starts a new log.
    if (round === 1) await restart(member);
  }
  const content = await readContent(client, revisionsBack);
  await (isKilled ? member.kill() : member.stop());
  const { dataDir } = member;
  const entries = readdirSync(dataDir, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(dataDir.length + 1))
    .sort();
  return { cluster, dataDir, content, revisionsBack, files };
}

async function restart(member: Member): Promise<void> {
  await member.kill();
  await member.start();
}

interface WriteOptions {
  readonly round: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** Number of keys that are written and then deleted. */
  readonly deleted: number;
}

async function write(
  client: Etcd3,
  { round, keys, valueBytes, deleted }: WriteOptions,
): Promise<void> {
  const toPutOp = (key: string, index: number): { request_put: IPutRequest } => {
    const letter = String.fromCharCode(97 + (index % 26));
    const value = Buffer.from(`${round} of ${index} `.padEnd(valueBytes, letter));
    return { request_put: { key: Buffer.from(key), value } };
  };
  const names = Array.from(
    { length: keys },
    (_none, index) => `key/${String(index).padStart(6, "0")}`,
  );
  const puts = [
    ...names.map(toPutOp),
    ...Array.from({ length: deleted }, (_none, index) => toPutOp(`gone/${index}`, index)),
  ];
  const perRevision = keys > MANY_KEYS ? 100 : 1;
  for (let start = 0; start < puts.length; start += BATCH * perRevision) {
    const batch = puts.slice(start, start + BATCH * perRevision);
    const revisions = Array.from(
      { length: Math.ceil(batch.length / perRevision) },
      (_none, index) =>
        client.kv.txn({ success: batch.slice(index * perRevision, (index + 1) * perRevision) }),
    );
    await Promise.all(revisions);
  }
  await client.delete().prefix("gone/");
}

/** Reads the member's content. `before` is read `revisionsBack` revisions earlier. */
export async function readContent(client: Etcd3, revisionsBack: number): Promise<Content> {
  const now = await client.getAll().exec();
  const revision = String(Number(now.header.revision) - revisionsBack);
  const before = await client.getAll().revision(revision).exec();
  const { leases } = await client.leaseClient.leaseLeases();
  const { members } = await client.cluster.memberList({});
  return {
    revision: now.header.revision,
    keys: now.kvs.map(toStoredKey),
    before: before.kvs.map(toStoredKey),
    leases: leases.map(({ ID }) => ID),
    members: members.map(({ name }) => name),
  };
}

export function toStoredKey(kv: IKeyValue): StoredKey {
  return [String(kv.key), String(kv.value), kv.mod_revision, kv.lease];
}
