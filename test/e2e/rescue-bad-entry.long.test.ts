/** Follows the advice of members that have stopped at a log entry that they cannot apply. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { toPutRequest } from "@kvorum/proto";
import { ANONYMOUS } from "../../packages/server/src/store/auth/caller.ts";
import { createNodeEnv } from "../../packages/server/src/base/env/node-env.ts";
import {
  encodeRaftRequest,
  type RaftRequest,
} from "../../packages/server/src/store/state/raft-request.ts";
import { appendCommitted } from "../../packages/server/src/consensus/wal/testing/append-committed.ts";
import { waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { connect, startCluster } from "../client/connect.ts";
import type { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { expectDryRun } from "../startup/operator.ts";
import { memberFromCommand, waitForPromotion } from "./invitation-helpers.ts";

const encode = (kind: RaftRequest["kind"], message: object): Uint8Array =>
  encodeRaftRequest(1n, { kind, message, caller: ANONYMOUS, timeMs: Date.now() } as RaftRequest);
const put = (key: string, value: string): Uint8Array => encode("put", toPutRequest({ key, value }));

const UNDECODABLE = Buffer.of(0x22, 9, 0);
/** It can be decoded, so only apply finds the fault. */
const JOINT_CHANGE = { type: "EntryConfChangeV2", data: Buffer.alloc(0) } as const;

/** Commits the entries between two puts. Resolves to the index of the first of them. */
async function plant(
  member: Member,
  ...planted: (Uint8Array | typeof JOINT_CHANGE)[]
): Promise<number> {
  const entries = [put("kept/2", "v"), ...planted, put("dropped", "secret")];
  const env = createNodeEnv({ logLevel: "error" });
  return (await appendCommitted(env, join(member.dataDir, "member/wal"), entries)) + 1;
}

/** Starts the member, and returns the arguments of the command that it advises as it fails. */
async function readAdvice(member: Member, dataDirs: readonly string[]): Promise<string[]> {
  await expectDryRun(member, {}, 1, /FAILED +entries +log entry \d+ cannot be applied/);
  const start = member.log.length;
  member.spawn();
  assert.equal((await member.exited(60_000)).code, 1);
  const log = member.log.slice(start).join("\n");
  const match = /"fatal".*kvorumctl (cluster rescue --drop-from \d+) DATA_DIR\.\.\./.exec(log);
  assert.ok(match !== null, log);
  return [...match[1]!.split(" "), ...dataDirs];
}

function readKeys(endpoint: string): Promise<string> {
  return kvorumctl(endpoint).out("get", "", "--prefix", "--keys-only");
}

/** Kills the members at a moment when their logs end at the same entry. */
async function killWithEqualLogs(cluster: Cluster): Promise<void> {
  const dataDirs = cluster.members.map(({ dataDir }) => dataDir);
  for (; ; await cluster.startAll()) {
    await Promise.all(cluster.members.map((member) => member.kill()));
    const { members } = await kvorumctl(cluster.endpoints).json<{
      members: { term: number; lastIndex: number }[];
    }>("cluster", "rescue", "--dry-run", "--skip-archive", ...dataDirs);
    if (new Set(members.map(({ term, lastIndex }) => `${term} ${lastIndex}`)).size === 1) return;
  }
}

test("three members stop at an entry, and continue from what precedes it", async (t) => {
  const flags = { "backup-to": directoryLocation().url };
  const cluster = await startCluster(t, { size: 3, flags });
  const client = connect(t, cluster);
  await client.kv.put({ key: "kept/1", value: "v" });
  await waitUntilArchived(client, 2);
  await killWithEqualLogs(cluster);
  const dataDirs = cluster.members.map(({ dataDir }) => dataDir);
  const compaction = encode("compaction", { revision: 2, physical: false });
  for (const member of cluster.members) await plant(member, compaction, UNDECODABLE);
  let rescue: string[] = [];
  for (const member of [...cluster.members, cluster.member(0)]) {
    rescue = await readAdvice(member, dataDirs);
  }
  const offline = kvorumctl(cluster.endpoints);
  const plain = await offline.run(["cluster", "rescue", "--yes", ...dataDirs]);
  assert.match(plain.stderr, /^Error: log entry \d+ in \S+ cannot be decoded: .*--drop-from/);
  const saved = join(cluster.dir, "saved.db");
  const save = await offline.run(["snapshot", "save", saved, "--data-dir", dataDirs[0]!]);
  assert.match(save.stderr, /^Error: log entry \d+ cannot be applied: .*--drop-from/);

  const preview = await offline.run(rescue);
  assert.match(preview.stderr, /^Error: nothing was changed: pass --yes/);
  assert.match(
    preview.stdout,
    /drops log entries .*\n.*\n +\d+ +undecodable .*\n +\d+ +put +- +dropped/,
  );
  assert.doesNotMatch(preview.stdout, /secret|no recovery is needed/);
  const report = await offline.json<{ members: { name: string }[] }>(...rescue, "--yes");
  const rescued = cluster.members.find(({ name }) => name === report.members[0]!.name)!;
  await rescued.start();
  const ctl = kvorumctl(rescued.endpoint);
  assert.equal(await readKeys(rescued.endpoint), "kept/1\n\nkept/2\n\n");

  // The dropped put had revision 4, and a watcher that has seen it resumes at 5.
  const { header } = await ctl.json<{ header: { revision: number } }>("put", "new", "v");
  assert.ok(header.revision > 5);
  const watch = await ctl.run(["watch", "", "--prefix", "--rev=5"]);
  assert.match(watch.stderr, /required revision has been compacted/);
  assert.match(await ctl.out("history", "", "--prefix"), /kept\/2[^]*new|new[^]*kept\/2/);

  client.setEndpoints([rescued.endpoint]);
  await waitUntilArchived(client, header.revision);
  await ctl.out("backup", "verify");
  for (const old of cluster.members.filter((member) => member !== rescued)) {
    old.spawn();
    await old.waitForLog("the cluster was rescued without this member");
  }
  const joined = memberFromCommand(await ctl.out("member", "invite", "--name=joined"));
  t.after(async () => joined.running && joined.kill());
  joined.spawn();
  const { clientURLs } = await waitForPromotion(ctl, "joined");
  assert.equal(await readKeys(clientURLs[0]!), "kept/1\n\nkept/2\n\nnew\n\n");
});

test("a single member goes on although a rescue without --drop-from came first", async (t) => {
  const cluster = await startCluster(t, {
    size: 1,
    flags: { "backup-to": directoryLocation().url },
  });
  const member = cluster.member(0);
  const ctl = kvorumctl(member.endpoint);
  const client = connect(t, cluster);
  await ctl.out("put", "kept/1", "v");
  await waitUntilArchived(client, 2);
  await member.stop();
  const index = await plant(member, JOINT_CHANGE);
  await ctl.out("cluster", "rescue", "--yes", member.dataDir);
  const rescue = await readAdvice(member, [member.dataDir]);
  assert.equal(rescue[3], String(index));
  await ctl.out(...rescue, "--yes");
  await ctl.out("snapshot", "save", join(cluster.dir, "saved.db"), "--data-dir", member.dataDir);
  await member.start();
  assert.equal(await readKeys(member.endpoint), "kept/1\n\nkept/2\n\n");
  const { header } = await client.kv.put({ key: "new", value: "v" });
  await waitUntilArchived(client, header!.revision);
  await ctl.out("backup", "verify");
  await member.stop();
  const again = await ctl.run([...rescue, "--yes"]);
  assert.match(again.stderr, /has applied entry \d+, so nothing needs to be dropped/);
  await member.start();
  assert.match((await ctl.run(["get", "new", "--rev=4"])).stderr, /has been compacted/);
});
