/** Performs a rolling upgrade from one release to another under client load. */
import assert from "node:assert/strict";
import { Auth } from "@kvorum/proto";
import { type Client, createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Writer } from "../harness/writer.ts";
import { readContent, setAlarm, USER, writeContent, type WrittenRevisions } from "./content.ts";

const WRITERS = 4;

type Command = readonly string[];

export interface UpgradeOptions {
  readonly from: Command;
  readonly to: Command;
  /** Minimum number of acknowledged puts between two steps. */
  readonly puts: number;
  readonly log: (line: string) => void;
}

function memberFlags(puts: number): Record<string, string> {
  return {
    // Retain fewer entries than are written while a member is down, so that it needs a snapshot from a member of the
    // other release. Still retain most of them, so that it can catch up under load after the snapshot.
    "snapshot-count": String(Math.floor(puts / 4)),
    "snapshot-catchup-entries": String(Math.floor((puts * 3) / 4)),
    // The members compare hashes and raise an alarm if they differ.
    "corrupt-check-time": "1s",
    "feature-gates": "InitialCorruptCheck=true,CompactHashCheck=true",
    "compact-hash-check-time": "1s",
    "bcrypt-cost": "4",
  };
}

/** A cluster, and the content that every member must keep returning. */
interface UpgradeContext {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly written: WrittenRevisions;
  readonly content: unknown;
}

export async function rollingUpgrade(options: UpgradeOptions): Promise<void> {
  const { from, to, puts, log } = options;
  const cluster = await Cluster.start({ size: 3, command: from, flags: memberFlags(puts) });
  const client = createClient({
    endpoints: cluster.endpoints.split(","),
    commandTimeoutMs: 15_000,
  });
  try {
    const written = await writeContent(client);
    const content = await readContent(client, cluster.member(0).endpoint, written);
    const context = { cluster, client, written, content };
    const [first, second, last] = cluster.members as [Member, Member, Member];
    const oldRelease = await fetchRelease(last);
    await restartUnderLoad(context, options, [first, to, "upgraded"]);
    await waitForLowestRelease(first, oldRelease);
    await checkAlarm(context);
    await restartUnderLoad(context, options, [second, to, "upgraded"]);
    await putLargeValue(context);
    await restartUnderLoad(context, options, [second, from, "rolled back"]);
    await restartUnderLoad(context, options, [second, to, "upgraded again"]);
    await restartUnderLoad(context, options, [last, to, "upgraded"]);
    await waitForLowestRelease(first, await fetchRelease(last));
    await checkAuthentication(client);
  } catch (error) {
    log(cluster.logs(15));
    throw error;
  } finally {
    client.close();
    await cluster.dispose();
  }
}

/** Restarts a member with another binary under load, and checks that the cluster's content is unchanged. */
async function restartUnderLoad(
  context: UpgradeContext,
  { puts, log }: UpgradeOptions,
  [member, command, action]: readonly [Member, Command, string],
): Promise<void> {
  const { cluster, client } = context;
  const termBefore = await currentTerm(context);
  const prefix = `load/${member.name} ${action}/`;
  const load = new Writer(client, { prefix, concurrency: WRITERS, readsBack: true });
  try {
    await load.waitForPuts(puts, "before");
    await member.stop();
    await load.waitForPuts(puts, `without ${member.name}`);
    member.command = command;
    await member.start();
    await load.waitForPuts(puts, `with ${member.name} ${action}`);
  } finally {
    await load.stop();
  }
  const { acknowledged, failures } = load;
  // Each writer may see one failure when the member stops, and one per election.
  const elections = (await currentTerm(context)) - termBefore;
  const allowedFailures = WRITERS * (1 + elections);
  assert.ok(
    failures.length <= allowedFailures,
    `${member.name} ${action}:\n${failures.join("\n")}`,
  );
  await verify(context);
  for (const { endpoint } of cluster.members) await load.verify({ endpoint });
  const summary = `${elections} elections, ${failures.length} calls failed`;
  log(`${member.name} ${action}: ${acknowledged.length} puts, ${summary}, nothing missing`);
  // Transfer leadership, so that each release leads members of the other.
  await makeLeader(context, member);
}

interface Versions {
  readonly kvorum: string;
  readonly kvorumcluster?: string;
}

async function fetchVersions({ clientUrl }: Member): Promise<Versions> {
  return (await (await fetch(`${clientUrl}/version`)).json()) as Versions;
}

async function fetchRelease(member: Member): Promise<string> {
  return (await fetchVersions(member)).kvorum;
}

/** Waits until the member reports the cluster's lowest release, which it does once all peers are connected. */
async function waitForLowestRelease(member: Member, release: string): Promise<void> {
  const isReported = async (): Promise<boolean> =>
    (await fetchVersions(member)).kvorumcluster === release;
  await waitFor(isReported, `${member.name} to report ${release} as the lowest release`);
}

async function currentTerm({ cluster, client }: UpgradeContext): Promise<number> {
  const { endpoint } = await cluster.leader();
  return (await client.maintenance.status(endpoint)).raftTerm;
}

async function makeLeader({ cluster, client }: UpgradeContext, member: Member): Promise<void> {
  const leader = await cluster.leader();
  if (leader === member) return;
  const { header } = await client.maintenance.status(member.endpoint);
  await client.maintenance.moveLeader(leader.endpoint, header?.memberId ?? 0n);
}

async function verify({ cluster, client, written, content }: UpgradeContext): Promise<void> {
  const hashes = await cluster.hashes();
  assert.equal(new Set(hashes.values()).size, 1, `members differ: ${[...hashes].join(" ")}`);
  for (const { endpoint, name } of cluster.members) {
    assert.deepEqual(await readContent(client, endpoint, written), content, `content of ${name}`);
  }
}

/** An alarm applies to members of both releases, whichever one raises or disarms it. */
async function checkAlarm({ cluster, client }: UpgradeContext): Promise<void> {
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  for (const endpoint of endpoints.slice(0, 2)) {
    await setAlarm(client, endpoint, true);
    for (const target of endpoints) {
      const put = client.kv.put({ key: "refused" }, { endpoint: target });
      await assert.rejects(put, /database space exceeded/);
    }
    await setAlarm(client, endpoint, false);
    for (const target of endpoints) await client.kv.put({ key: "taken" }, { endpoint: target });
  }
}

/** The value is large enough for a blob file, which must not prevent a rollback during the upgrade. */
async function putLargeValue({ client }: UpgradeContext): Promise<void> {
  await client.kv.put({ key: "load/large", value: Buffer.alloc(200_000, "large") });
}

/** Authenticates with a password that the other release stored. */
async function checkAuthentication(client: Client): Promise<void> {
  const root = { name: "root", password: "root's" };
  await client.call(Auth.userAdd, root);
  await client.call(Auth.roleAdd, { name: "root" });
  await client.call(Auth.userGrantRole, { user: "root", role: "root" });
  await client.call(Auth.authEnable, {});
  assert.notEqual((await client.call(Auth.authenticate, USER)).token, "");
}
