/** Reads a member's replicated state through the API, in a form that can be compared. */
import assert from "node:assert/strict";
import { allKeys, type Client } from "@kvorum/client";
import * as rpc from "@kvorum/proto";
import { describePair, digest } from "../backup/contents.ts";
import { waitFor } from "../harness/wait-for.ts";

const { Auth, Cluster, Invitations, KV, Lease, Maintenance, Settings, Traffic } = rpc;

/** Maps the name of each record to its description. */
export type State = Readonly<Record<string, string>>;

const toText = (value: unknown): string =>
  JSON.stringify(value, (key, item: unknown) => {
    if (key === "header") return undefined;
    return typeof item === "bigint" ? String(item) : item;
  });

/** Shortens a long record, because a failure prints those that differ. */
const brief = (text: string): string =>
  text.length <= 200 ? text : `${text.slice(0, 200)} ${digest(Buffer.from(text))}`;

/** Returns the state that a restart must keep. */
export async function readData(client: Client): Promise<State> {
  const state: Record<string, string> = {};
  const add = (name: string, value: unknown): void =>
    void (state[brief(name)] = brief(toText(value)));
  for (const pair of (await client.call(KV.range, allKeys())).kvs) {
    add(`key ${Buffer.from(pair.key).toString("hex")}`, describePair(pair));
  }
  for (const { ID } of (await client.call(Lease.leaseLeases, {})).leases) {
    const { grantedTTL, keys } = await client.call(Lease.leaseTimeToLive, { ID, keys: true });
    add(`lease ${ID}`, [grantedTTL, keys.toSorted((a, b) => Buffer.compare(a, b))]);
  }
  add("auth", await client.call(Auth.authStatus, {}));
  for (const name of (await client.call(Auth.userList, {})).users) {
    add(`user ${name}`, await client.call(Auth.userGet, { name }));
  }
  for (const role of (await client.call(Auth.roleList, {})).roles) {
    add(`role ${role}`, await client.call(Auth.roleGet, { role }));
  }
  for (const alarm of (await client.call(Maintenance.alarm, {})).alarms)
    add(`alarm ${toText(alarm)}`, "active");
  for (const { name, cluster } of (await client.call(Settings.list, {})).settings) {
    if (!rpc.isBackupSetting(name)) add(`setting ${name}`, cluster);
  }
  for (const { limit } of (await client.call(Traffic.limitList, {})).limits)
    add(toText(limit), "limit");
  add("protections", await client.call(Traffic.protectionList, {}));
  return state;
}

/** Returns the state that a restore must produce. It clears the alarms, which name members of the old cluster. */
export function withoutAlarms(state: State): State {
  return Object.fromEntries(Object.entries(state).filter(([name]) => !name.startsWith("alarm ")));
}

/** Returns a hash of every record of a snapshot file, and the state that only members of one cluster share. */
export async function readStore(client: Client): Promise<State> {
  const members = toText(await client.call(Cluster.memberList, { linearizable: true }));
  return {
    members,
    invitations: brief(toText(await client.call(Invitations.list, {}))),
    hash: toText(await client.call(Maintenance.hash, {})),
  };
}

export function assertSame(actual: State, expected: State, subject: string): void {
  const differences = Object.keys({ ...actual, ...expected })
    .filter((name) => actual[name] !== expected[name])
    .map((name) => `${name}: ${actual[name]} instead of ${expected[name]}`);
  assert.ok(
    differences.length === 0,
    `${subject} differs:\n${differences.slice(0, 10).join("\n")}`,
  );
}

/** Reads again while the members differ, because a lease may expire or a compaction end between two reads. */
export function waitForAgreement(
  clients: readonly Client[],
  read: (client: Client) => Promise<State>,
): Promise<State> {
  const compare = async (): Promise<State> => {
    const [first, ...others] = await Promise.all(clients.map(read));
    for (const [index, state] of others.entries()) assertSame(state, first!, `member ${index + 1}`);
    return first!;
  };
  return waitFor(compare, "the members to agree", { timeoutMs: 60_000, intervalMs: 20 });
}
