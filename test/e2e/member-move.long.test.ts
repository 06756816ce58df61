/** `member move` in a cluster from `kvorum init`, with mTLS and auth. Each member has a loopback address of its own. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { waitFor } from "../harness/wait-for.ts";
import { ManagedCluster } from "./managed-cluster.ts";

const NAMES = ["m1", "m2", "m3"];
let cluster: ManagedCluster;
let ids: string[];

const path = (file: string): string => join(cluster.dir, file);
const read = (file: string): string => readFileSync(path(file), "utf8");
const move = (host: string, ...pairs: string[]): Promise<{ changed: boolean }> =>
  cluster.json("member", "move", ...pairs, `--data-dir=${host}`);

async function listMembers(): Promise<string[][]> {
  const rows = (await cluster.out("member", "list")).trim().split("\n");
  return rows.map((row) => row.split(", ")).sort((a, b) => a[2]!.localeCompare(b[2]!));
}

async function restart(...names: string[]): Promise<void> {
  for (const name of names) await cluster.stopMember(name);
  for (const name of names) {
    cluster.spawn(name, [name === "m1" ? "--config-file=m1.yml" : `--data-dir=${name}`]);
  }
}

/** The members keep their IDs and data, and each is listed and certified at its new address only. */
async function assertMoved(hosts: readonly string[]): Promise<void> {
  await cluster.waitUntilHealthy();
  const rows = await listMembers();
  assert.deepEqual(
    rows.map(([id]) => id),
    ids,
  );
  const urls = rows.map((row) => row.slice(3, 5).map((url) => new URL(url).hostname));
  assert.deepEqual(
    urls,
    hosts.map((host) => [host, host]),
  );
  for (const [index, name] of NAMES.entries()) {
    const { subjectAltName = "" } = new X509Certificate(read(`${name}/joined/peer-cert-file.pem`));
    assert.deepEqual(subjectAltName.match(/127\.0\.[1-9]\.\d+/g), [hosts[index]]);
  }
  assert.equal(await cluster.out("get", "kept"), "kept\nvalue\n");
  await cluster.out("put", "written", hosts.join());
}

before(async () => {
  cluster = await ManagedCluster.start({ hosts: ["127.0.1.1", "127.0.1.2", "127.0.1.3"] });
  await cluster.out("put", "kept", "value");
  ids = (await listMembers()).map(([id]) => id!);
});

after(() => cluster.stop());

test("bad input changes nothing", async () => {
  const settings = read("m2/joined/settings.json");
  const cases = [
    [["m2"], /MEMBER=ADDRESS/],
    [["m2=127.0.2.2", "m9=127.0.2.9"], /no member has the name or ID "m9"/],
    [["m2=http://127.0.2.2:2380"], /would turn off peer TLS for m2/],
    [["m2=0.0.0.0"], /invalid address/],
    [[`m2=${cluster.peerUrls.get("m3")}`], /m2 and m3 would both have/],
    [["m2=127.0.2.2", "--listen-client-urls=http://127.0.2.2:2379"], /must use https/],
    [["m2=127.0.2.2", "--data-dir=kvorum"], /is not a member's data directory/],
  ] as const;
  for (const [args, expected] of cases) {
    const { code, stderr } = await cluster.ctl("member", "move", "--data-dir=m2", ...args);
    assert.notEqual(code, 0);
    assert.match(stderr, expected);
  }
  assert.equal(read("m2/joined/settings.json"), settings);
  assert.throws(() => read("m2/member/moves.json"), /ENOENT/);
});

test("a planned move is reported, and can be canceled", async () => {
  await move("m1", "m3=127.0.9.3");
  const isReported = async (): Promise<boolean> =>
    /its move from .* is unfinished/.test(await cluster.advice("status"));
  await waitFor(isReported, "the finding");
  await move("m1", "m3=127.0.1.3");
  await assertMoved(["127.0.1.1", "127.0.1.2", "127.0.1.3"]);
});

test("one member moves, and status names the remaining step", async () => {
  await cluster.stopMember("m2");
  await move("m2", "m2=127.0.2.2");
  await move("m3", "m2=127.0.2.2");
  await restart("m2");
  let advice = "";
  const isAdvised = async (): Promise<boolean> =>
    /signer's: kvorumctl member move m2=https:\/\/127\.0\.2\.2:/.test(
      (advice = await cluster.advice("status")),
    );
  await waitFor(isAdvised, "the advice", { timeoutMs: 30_000 });
  assert.doesNotMatch(advice, /systemctl restart|member replace|rescue/);
  await move("m1", "m2=127.0.2.2");
  await assertMoved(["127.0.1.1", "127.0.2.2", "127.0.1.3"]);
  for (const name of NAMES) assert.equal((await move(name, "m2=127.0.2.2")).changed, false);
});

test("all members move while they are stopped, after an interrupted command and a crash", async () => {
  const hosts = ["127.0.3.1", "127.0.3.2", "127.0.3.3"];
  const pairs = NAMES.map((name, index) => `${name}=${hosts[index]}`);
  await cluster.stop();
  // The command stops after it has recorded the moves, because it cannot replace the settings.
  const settings = read("m3/joined/settings.json");
  mkdirSync(path("m3/joined/settings.json.tmp"));
  assert.notEqual((await cluster.ctl("member", "move", ...pairs, "--data-dir=m3")).code, 0);
  assert.match(read("m3/member/moves.json"), /127\.0\.3\.3/);
  assert.equal(read("m3/joined/settings.json"), settings);
  rmSync(path("m3/joined/settings.json.tmp"), { recursive: true });
  // A killed command leaves its request behind.
  writeFileSync(path("m2/member/LIST-MEMBERS"), "{}");
  for (const name of NAMES) {
    assert.equal((await move(name, ...pairs)).changed, true);
    assert.equal((await move(name, ...pairs)).changed, false);
  }
  await restart(...NAMES);
  await cluster.waitForLog("m2", /a signer renewed this member's certificate/);
  await restart(...NAMES);
  await assertMoved(hosts);
  await restart(...NAMES);
  await assertMoved(hosts);
});

test("running members exchange their peer URLs", async () => {
  const [, second, third] = (await listMembers()).map((row) => row[3]);
  for (const name of NAMES) await move(name, `m2=${third}`, `m3=${second}`);
  await restart("m2", "m3");
  await assertMoved(["127.0.3.1", "127.0.3.3", "127.0.3.2"]);
});

test("running members are renumbered one at a time", async () => {
  const hosts = ["127.0.4.1", "127.0.4.2", "127.0.4.3"];
  const pairs = NAMES.map((name, index) => `${name}=${hosts[index]}`);
  for (const name of NAMES) await move(name, ...pairs);
  for (const name of NAMES) {
    await cluster.out("member", "ok-to-stop", name, "--wait");
    await restart(name);
    await cluster.out("member", "wait", name);
  }
  await assertMoved(hosts);
});

test("after `member update`, the CA can be rotated, and the advice completes the change", async () => {
  for (const [id, , , url] of await listMembers()) {
    await cluster.out("member", "update", id!, `--peer-urls=${url!.replace(".4.", ".5.")}`);
  }
  await cluster.out("cert", "rotate-ca");
  await cluster.out("cert", "rotate-ca", "--finish", "--force");
  for (const name of NAMES.toReversed()) {
    const advice = new RegExp(`restart it: kvorumctl member move (${name}=\\S+)`);
    const [, pair] = await waitFor(
      async () => advice.exec(await cluster.advice("status")),
      "the advice",
    );
    await move(name, pair!);
    await cluster.out("member", "ok-to-stop", name, "--wait");
    await restart(name);
    await cluster.out("member", "wait", name);
  }
  await assertMoved(["127.0.5.1", "127.0.5.2", "127.0.5.3"]);
});
