/** Runs kvorumctl with its default timeouts against a cluster with mTLS and auth, in which every link takes 400 ms. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import type { Cluster } from "../harness/cluster.ts";
import { Ctl } from "../harness/ctl.ts";
import { type LinkRelay, startLinkRelay } from "../harness/link-relay.ts";
import type { Member } from "../harness/member.ts";
import { createSecureCluster } from "../harness/secure-cluster.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const DISTANT = { roundTripMs: 400 };
const WAIT = { timeoutMs: 180_000, intervalMs: 500 };

let cluster: Cluster;
let ctl: Ctl;
const relays: LinkRelay[] = [];

/** Makes the member advertise relays instead of its own ports. */
async function addRelays(member: Member): Promise<void> {
  const advertised = { client: "advertise-client-urls", peer: "initial-advertise-peer-urls" };
  for (const [side, flag] of Object.entries(advertised)) {
    const port = Number(new URL(member.flags[`listen-${side}-urls`]!).port);
    const relay = await startLinkRelay({ host: "127.0.0.1", port }, DISTANT);
    relays.push(relay);
    member.flags[flag] = `https://127.0.0.1:${relay.port}`;
  }
}

before(async () => {
  const secure = await createSecureCluster({ size: 3 });
  ({ cluster } = secure);
  const { members } = cluster;
  for (const member of members) await addRelays(member);
  const peers = members.map(({ name, flags }) => `${name}=${flags["initial-advertise-peer-urls"]}`);
  for (const { flags } of members) {
    Object.assign(flags, { "heartbeat-interval": "100", "election-timeout": "1000" });
    flags["initial-cluster"] = peers.join(",");
  }
  await cluster.startAll();
  await secure.ctl.out("user", "add", "root:secret");
  await secure.ctl.out("auth", "enable");
  const { certFile, keyFile } = secure.issue("guest");
  const tls = [`--cacert=${secure.caFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
  const endpoints = members.map(({ flags }) => flags["advertise-client-urls"]).join(",");
  ctl = new Ctl("kvorumctl", [...launcher("kvorumctl"), ...tls, "--user=root:secret"], endpoints);
});

after(async () => {
  await cluster.dispose();
  await Promise.all(relays.map((relay) => relay.close()));
});

const runDoctor = async (): Promise<string> =>
  (await ctl.run(["doctor"], WAIT)).stdout.replaceAll(/\n +/g, " ");

function testCommands(): void {
  test("a login, a write and a read succeed", async () => {
    await ctl.out("put", "key", "value");
    assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
    assert.match(await ctl.out("history", "key"), /value/);
  });

  test("status and top reach every member", async () => {
    assert.match(await ctl.out("status"), /All is well/);
    const top = await ctl.run(["top"], WAIT);
    assert.deepEqual([top.code, top.stderr], [0, ""]);
  });

  test("a lookup for a warning completes", async () => {
    const { stderr } = await ctl.run(["protect", "set", "/mistyped/"], WAIT);
    assert.match(stderr, /Warning/);
  });

  test("a bulk import is exported again", async () => {
    const file = join(cluster.dir, "keys.json");
    const entries = Array.from({ length: 5000 }, (_, i) => [`k${i}`, `${i}`]);
    writeFileSync(file, JSON.stringify(Object.fromEntries(entries)));
    await ctl.out("import", file, "--prefix=/bulk/");
    assert.match(await ctl.out("export", "/bulk/"), /k4999/);
    await ctl.out("del", "/bulk/", "--prefix");
  });
}

describe("with the default timeouts", testCommands);

test("doctor's advice on the timeouts ends its warning", async (t) => {
  const advice = /too short.* with --heartbeat-interval=(\d+) --election-timeout=(\d+)/;
  const findAdvice = async () => advice.exec(await runDoctor()) ?? undefined;
  const { input, 1: heartbeat, 2: election } = await waitFor(findAdvice, "the advice", WAIT);
  t.diagnostic(input);
  for (const member of cluster.members) {
    await member.stop();
    Object.assign(member.flags, { "heartbeat-interval": heartbeat, "election-timeout": election });
    await member.start();
    if (member === cluster.member(0)) assert.match(await runDoctor(), /--election-timeout differs/);
  }
  const output = await runDoctor();
  assert.match(output, /Round trips: m0 <-> m1 \d{3} ms/);
  assert.doesNotMatch(output, /too short|differs|round trips to/);
});

describe("with tuned timeouts", testCommands);

test("a rescue notices the distant members that still run", async () => {
  const member = cluster.member(0);
  await member.stop();
  // An open relay would pass for a running member.
  await Promise.all(relays.splice(0, 2).map((relay) => relay.close()));
  const { code, stderr } = await ctl.run(["cluster", "rescue", member.dataDir, "--dry-run"], WAIT);
  assert.notEqual(code, 0);
  assert.match(stderr, /still has a quorum/);
  member.flags["force-new-cluster"] = "true";
  member.spawn();
  await member.exited(WAIT.timeoutMs);
  assert.match(member.log.join("\n"), /members that are still responding/);
});

test("a stopped member is reported and removed", async () => {
  const { stdout } = await ctl.run(["status"], WAIT);
  assert.match(stdout, /^m0: /m);
  assert.doesNotMatch(stdout, /^m[12]: /m);
  await ctl.out("member", "remove", "m0");
  assert.doesNotMatch(await ctl.out("member", "list"), /m0/);
});
