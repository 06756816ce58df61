/** Keeps the cluster usable, since some valid requests remove a member, lock the test out or stop all writes. */
import type { Client } from "@kvorum/client";
import * as rpc from "@kvorum/proto";
import { waitFor } from "../harness/wait-for.ts";
import type { Tree } from "./message-tree.ts";

const { AlarmType, Auth, Cluster, Lease, Maintenance, Replicas, Settings, Traffic } = rpc;

/** No drawn request names this user. */
export const ROOT = { name: "root", password: "secret" };
/** Longer than any run. */
const LASTING_TTL_SECONDS = 7200;

/** The IDs of the three members that run. */
type Founders = readonly bigint[];
type Repair = (client: Client, founders: Founders) => Promise<unknown>;

export function endangersFounder(
  { path }: rpc.ApiMethod,
  request: Tree,
  founders: Founders,
): boolean {
  if (path !== Cluster.memberRemove.path && path !== Cluster.memberUpdate.path) return false;
  return request.some(
    ({ value }) => typeof value === "bigint" && founders.includes(BigInt.asUintN(64, value)),
  );
}

/** Keeps a learner unless `all` is set, so that requests can name a member that does not run. */
async function removeAddedMembers(client: Client, founders: Founders, all = false): Promise<void> {
  const { members } = await client.call(Cluster.memberList, { linearizable: true });
  const added = members.filter(({ ID }) => !founders.includes(ID));
  const kept = all ? undefined : added.find(({ isReadReplica }) => isReadReplica);
  for (const { ID } of added.filter((member) => member !== kept)) {
    await waitFor(() => client.call(Cluster.memberRemove, { ID }), "the removal of a member");
  }
}

async function disarm(client: Client): Promise<void> {
  for (const alarm of (await client.call(Maintenance.alarm, {})).alarms) {
    if (alarm.alarm !== AlarmType.NOSPACE && alarm.alarm !== AlarmType.CORRUPT) continue;
    await client.call(Maintenance.alarm, {
      ...alarm,
      action: rpc.AlarmRequest_AlarmAction.DEACTIVATE,
    });
  }
}

async function unsetEnforcedLimits(client: Client): Promise<void> {
  for (const { limit } of (await client.call(Traffic.limitList, {})).limits) {
    if (limit?.mode === rpc.Limit_Mode.ENFORCE)
      await client.call(Traffic.limitUnset, { target: limit.target });
  }
}

const HINDERING_SETTINGS = [
  "quota-backend-bytes",
  "max-txn-ops",
  "auto-compaction-mode",
  "backup-retention",
  "backup-retention-count",
  "backup-snapshot-interval",
  "backup-upload-interval",
];

/** The cleanup that follows an RPC, by its path. */
export const REPAIRS: ReadonlyMap<string, Repair> = new Map<string, Repair>([
  [Cluster.memberAdd.path, removeAddedMembers],
  [rpc.Invitations.join.path, removeAddedMembers],
  [Replicas.add.path, removeAddedMembers],
  [Maintenance.alarm.path, disarm],
  [Traffic.limitSet.path, unsetEnforcedLimits],
  [Settings.change.path, (client) => client.call(Settings.change, { unset: HINDERING_SETTINGS })],
]);

/** After these, the test must restore the state of authentication and log in again. */
export const AUTH_SWITCHES: readonly string[] = [Auth.authEnable.path, Auth.authDisable.path];

/** Removes what would change the state by itself, or stand in the way of another member. */
export async function settle(client: Client, founders: Founders): Promise<void> {
  await removeAddedMembers(client, founders, true);
  const isSettled = async (): Promise<boolean> => {
    for (const { ID } of (await client.call(Lease.leaseLeases, {})).leases) {
      const { grantedTTL } = await client.call(Lease.leaseTimeToLive, { ID });
      if (grantedTTL < LASTING_TTL_SECONDS) await client.call(Lease.leaseRevoke, { ID });
    }
    return true;
  };
  for (const { prefix } of (await client.call(Traffic.protectionList, {})).protections) {
    // A protection could forbid the revocation of a lease.
    await client.call(Traffic.protectionSet, { protection: { prefix, keysMax: 1_000_000 } });
  }
  await waitFor(isSettled, "the revocation of short leases");
}
