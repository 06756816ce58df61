/** Prepares the data directory of a stopped member that has gone through compactions, and records its content. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Etcd3, type IKeyValue, type IPutRequest } from "etcd3";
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

/** An acknowledged put, or a deletion if it has no value. */
export interface Write {
  readonly revision: number;
  readonly key: string;
  readonly value?: string;
  readonly lease?: string;
}

export interface StoreShape {
  readonly keys?: number;
  readonly valueBytes?: number;
  /** True to kill the member instead of stopping it, so that its final checkpoint and index image are missing. */
  readonly isKilled: boolean;
}

export interface PreparedStore {
  readonly cluster: Cluster;
  readonly dataDir: string;
  readonly isKilled: boolean;
  readonly content: Content;
  /** In the order of their revisions. */
  readonly writes: readonly Write[];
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
  const lease = await client.lease(6_000, { autoKeepAlive: false }).grant();
  const leased = await client.put("leased").value("held").lease(lease);
  let writes: Write[] = [
    { revision: Number(leased.header.revision), key: "leased", value: "held", lease },
  ];
  for (let round = 0; round < 3; round++) {
    writes = writes.concat(
      await write(client, { round, keys, valueBytes, deleted: revisionsBack }),
    );
    const { header } = await client.getAll().limit(1).exec();
    const revision = String(Number(header.revision) - 2 * revisionsBack);
    await client.kv.compact({ revision, physical: true });
    if (round === 0) await client.maintenance.defragment();
    // The restart flushes the engine's log to a table and starts a new log.
    if (round === 1) await restart(member);
  }
  // A kill leaves the last of these only in the log, each in a group of its own.
  for (let index = 0; index < 20; index++) {
    const [key, value] = ["last", `last write ${index}.`];
    const { header } = await client.put(key).value(value);
    writes.push({ revision: Number(header.revision), key, value });
  }
  const content = await readContent(client, revisionsBack);
  await (isKilled ? member.kill() : member.stop());
  writes.sort((a, b) => a.revision - b.revision);
  assert.deepEqual(content.keys, keysAt(writes, Number(content.revision)));
  const { dataDir } = member;
  const entries = readdirSync(dataDir, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(dataDir.length + 1))
    .sort();
  return { cluster, dataDir, isKilled, content, writes, revisionsBack, files };
}

/** Returns the keys that the writes up to `revision` leave. */
export function keysAt(writes: readonly Write[], revision: number): StoredKey[] {
  const past = writes.filter((write) => write.revision <= revision);
  return [...new Map(past.map((write) => [write.key, write])).values()]
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .flatMap(({ key, value, revision: modified, lease = "0" }) =>
      value === undefined ? [] : [[key, value, String(modified), lease] as const],
    );
}

/** Uses a new client each time, because a client rejects calls for a while after a connection failure or an error. */
export async function withClient<T>(
  member: Member,
  use: (client: Etcd3) => Promise<T>,
): Promise<T> {
  const client = new Etcd3({ hosts: member.clientUrl });
  try {
    return await use(client);
  } finally {
    client.close();
  }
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
): Promise<Write[]> {
  const writes: Write[] = [];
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
      async (_none, index) => {
        const success = batch.slice(index * perRevision, (index + 1) * perRevision);
        const revision = Number((await client.kv.txn({ success })).header.revision);
        for (const {
          request_put: { key, value },
        } of success)
          writes.push({ revision, key: String(key), value: String(value) });
      },
    );
    await Promise.all(revisions);
  }
  const revision = Number((await client.delete().prefix("gone/")).header.revision);
  return writes.concat(
    Array.from({ length: deleted }, (_none, index) => ({ revision, key: `gone/${index}` })),
  );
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
