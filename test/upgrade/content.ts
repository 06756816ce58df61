/** Writes a sample of every kind of data that a cluster stores, and reads it back from one member. */
import assert from "node:assert/strict";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  Auth,
  EtcdError,
  History,
  Permission_Type,
} from "@kvorum/proto";
import { type Client, prefixRange, toText } from "@kvorum/client";

const KEYS = 300;
const VALUE_BYTES = 300;
const LEASE = 77n;
const TTL_SECONDS = 6_000;
export const USER = { name: "ann", password: "a secret of ann's" };

/** Revisions that are read back later. */
export interface WrittenRevisions {
  readonly compacted: number;
  readonly middle: number;
  readonly last: number;
}

export async function writeContent(client: Client): Promise<WrittenRevisions> {
  await client.lease.grant({ ID: LEASE, TTL: TTL_SECONDS });
  await client.kv.put({ key: "kept/leased", value: "for a while", lease: LEASE });
  await addUsers(client);
  const compacted = await writeKeys(client, "first");
  const middle = await writeKeys(client, "second");
  await client.kv.compact({ revision: compacted, physical: true });
  const { header } = await client.kv.deleteRange(prefixRange("kept/1"));
  return { compacted, middle, last: header?.revision ?? 0 };
}

async function writeKeys(client: Client, round: string): Promise<number> {
  const puts = Array.from({ length: KEYS }, (_none, index) =>
    client.kv.put({
      key: `kept/${index}`,
      value: `${round} of ${index} `.padEnd(VALUE_BYTES, "."),
    }),
  );
  const revisions = (await Promise.all(puts)).map(({ header }) => header?.revision ?? 0);
  return Math.max(...revisions);
}

async function addUsers(client: Client): Promise<void> {
  const range = { key: Buffer.from("kept/"), rangeEnd: Buffer.from("kept0") };
  await client.call(Auth.roleAdd, { name: "reader" });
  const perm = { permType: Permission_Type.READ, ...range };
  await client.call(Auth.roleGrantPermission, { name: "reader", perm });
  await client.call(Auth.userAdd, USER);
  await client.call(Auth.userGrantRole, { user: USER.name, role: "reader" });
}

export async function readContent(
  client: Client,
  endpoint: string,
  { compacted, middle, last }: WrittenRevisions,
): Promise<Readonly<Record<string, unknown>>> {
  const callOptions = { endpoint };
  const keysAt = async (revision: number): Promise<unknown> => {
    const { kvs } = await client.kv.range({ ...prefixRange("kept/"), revision }, callOptions);
    return kvs.map(({ key, value, ...rest }) => [toText(key), toText(value), rest]);
  };
  const { leases } = await client.lease.leases(callOptions);
  const { grantedTTL, keys } = await client.lease.timeToLive(
    { ID: LEASE, keys: true },
    callOptions,
  );
  const { roles } = await client.call(Auth.userGet, { name: USER.name }, callOptions);
  const { perm } = await client.call(Auth.roleGet, { role: "reader" }, callOptions);
  const { alarms } = await client.maintenance.alarm({}, callOptions);
  const { members } = await client.cluster.memberList(callOptions);
  return {
    now: await keysAt(0),
    middle: await keysAt(middle),
    compacted: await keysAt(compacted - 1).catch(errorMessage),
    hash: (await client.maintenance.hashKV(endpoint, last)).hash,
    leases: leases.map(({ ID }) => ID),
    lease: { grantedTTL, keys: keys.map(toText) },
    roles,
    permissions: perm.map(({ permType, key, rangeEnd }) => [
      permType,
      toText(key),
      toText(rangeEnd),
    ]),
    alarms,
    members: members.map(({ ID, name, peerURLs }) => [ID, name, peerURLs]),
  };
}

/**
 * Must precede `writeContent`, whose compaction moves the key versions written here from the store into history files.
 */
export async function writeExtensions(client: Client): Promise<void> {
  await client.cluster.changeSettings({ set: { "max-txn-ops": "333" } });
  for (const key of ["past/kept", "past/purged"]) {
    for (const value of ["one", "two"]) await client.kv.put({ key, value });
  }
  await client.kv.deleteRange({ key: "past/kept" });
  // The method `history.purge` rejects the response of an earlier release.
  await client.call(History.purge, { key: Buffer.from("past/purged") });
}

/** Checks what `writeExtensions` wrote, and returns the history with its times and authors. */
export async function checkExtensions(client: Client): Promise<unknown> {
  const { settings } = await client.cluster.settings();
  assert.equal(settings.find(({ name }) => name === "max-txn-ops")?.cluster, "333");
  const changes = [];
  for await (const part of client.history.changes(prefixRange("past/"))) {
    changes.push(...part.changes);
  }
  const versions = changes.flatMap(({ event }) => event?.kv ?? []);
  assert.deepEqual(
    versions.map(({ key, value }) => `${toText(key)}=${toText(value)}`),
    ["past/kept=one", "past/kept=two", "past/purged=two", "past/kept="],
  );
  return changes;
}

function errorMessage(error: unknown): string {
  if (!(error instanceof EtcdError)) throw error;
  return error.message;
}

/** Raises or disarms the NOSPACE alarm for the member at `endpoint`. */
export async function setAlarm(client: Client, endpoint: string, isActive: boolean): Promise<void> {
  const { header } = await client.maintenance.status(endpoint);
  await client.maintenance.alarm({
    action: isActive ? AlarmRequest_AlarmAction.ACTIVATE : AlarmRequest_AlarmAction.DEACTIVATE,
    memberID: header?.memberId ?? 0n,
    alarm: AlarmType.NOSPACE,
  });
}
