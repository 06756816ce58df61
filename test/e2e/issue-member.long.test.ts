/** A cluster from `kvorum init` whose members replace themselves with certificates from `cert issue-member`. */
import assert from "node:assert/strict";
import { cpSync, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { ManagedCluster } from "./managed-cluster.ts";

const NAMES = ["m1", "m2", "m3"];
let cluster: ManagedCluster;

function tlsFlags(cert: string, key: string): string[] {
  return ["", "peer-"].flatMap((side) => [
    `--${side}cert-file=${cert}`,
    `--${side}key-file=${key}`,
    `--${side}trusted-ca-file=tls/ca.pem`,
    `--${side}client-cert-auth`,
  ]);
}

const issued = (name: string): string[] => tlsFlags(`tls/${name}.pem`, `tls/${name}-key.pem`);

/** Returns the command line of a member that runs with the directory and URLs of `place`. */
function autoJoin(name: string, place = name): string[] {
  const listed = [...cluster.peerUrls].map(([key, url]) => `${key === place ? name : key}=${url}`);
  const others = listed.filter(
    (entry) => entry.endsWith(cluster.peerUrls.get(place)!) || !entry.startsWith(`${name}=`),
  );
  return [
    "--auto-join",
    "--initial-cluster-state=existing",
    `--initial-cluster=${others.join(",")}`,
    `--name=${name}`,
    `--data-dir=${place}`,
    `--listen-client-urls=${cluster.urls.get(place)}`,
    `--advertise-client-urls=${cluster.urls.get(place)}`,
  ];
}

async function emptyDisk(name: string): Promise<void> {
  await cluster.stopMember(name);
  rmSync(join(cluster.dir, name), { recursive: true, force: true });
}

async function memberIds(): Promise<Record<string, string>> {
  const rows = (await cluster.out("member", "list")).trim().split("\n");
  return Object.fromEntries(rows.map((row) => row.split(", ")).map(([id, , name]) => [name, id]));
}

const issue = (name: string, ...flags: string[]) =>
  cluster.ctl("cert", "issue-member", name, "--output-dir=tls", ...flags);

before(async () => {
  cluster = await ManagedCluster.start();
  await cluster.out("put", "kept", "value");
  await cluster.out("cert", "add-signer", "m2");
  const files = ["cacert=kvorum/ca.pem", "cert=kvorum/root.pem", "key=kvorum/root-key.pem"];
  const endpoints = `--endpoints=${[...cluster.urls.values()].join(",")}`;
  await cluster.out("context", "add", "kvorum", endpoints, ...files.map((flag) => `--${flag}`));
  for (const name of [...NAMES, "root"]) {
    const offline = name === "m1" ? ["--data-dir=m1"] : [];
    const { code, stderr } = await issue(name, "--hosts=127.0.0.1", ...offline);
    assert.equal(code, 0, stderr);
  }
  cpSync(join(cluster.dir, "m3/joined"), join(cluster.dir, "copied"), { recursive: true });
  for (const name of NAMES) await cluster.stopMember(name);
  // The first member keeps its saved settings and its renewed certificate, and leads.
  cluster.spawn("m1", [...autoJoin("m1"), "--leader-priority=1"]);
  for (const name of ["m2", "m3"]) cluster.spawn(name, [...autoJoin(name), ...issued(name)]);
  await cluster.waitUntilHealthy();
});

after(() => cluster.stop());

test("bad input writes no files", async () => {
  const cases = [
    ["m4", "--ttl=1h", /requires --hosts/],
    ["m4", "--hosts=https://a:2380", /invalid host "https:\/\/a:2380"/],
    ["m4", "--hosts=0.0.0.0", /invalid host/],
    ["m4,URI:x", "--hosts=a", /invalid member name/],
    ["m2", "--hosts=a", /exists, so nothing was written/],
  ] as const;
  for (const [name, flag, expected] of cases) {
    const { code, stderr } = await issue(name, flag);
    assert.notEqual(code, 0);
    assert.match(stderr, expected);
  }
  assert.equal(existsSync(join(cluster.dir, "tls/m4-key.pem")), false);
});

test("the certificate is not a user, even if the member is named root", async () => {
  const as = ["--cacert=tls/ca.pem", "--cert=tls/root.pem", "--key=tls/root-key.pem"];
  for (const command of ["get kept", "user list", "cert issue-member m5 --hosts=a"]) {
    const { code, stderr } = await cluster.ctl(...as, ...command.split(" "));
    assert.notEqual(code, 0, command);
    assert.match(stderr, /user name is empty|permission denied/);
  }
});

test("a certificate admits no other name, even on its own host, and a renewed one admits nobody", async () => {
  const before = await memberIds();
  const copied = tlsFlags("copied/peer-cert-file.pem", "copied/peer-key-file.pem");
  const cases = [
    [[...autoJoin("m3"), ...issued("m2")], /belongs to member \W+m2\W+ issue one for \W+m3/],
    [[...autoJoin("m9", "m3"), ...issued("m3")], /belongs to member \W+m3\W+ issue one for \W+m9/],
    [[...autoJoin("root", "m3"), ...issued("root")], /member \W+m3\W+ has that peer URL/],
    [[...autoJoin("m3"), ...copied], /belongs to an earlier member ID/],
  ] as const;
  for (const [flags, expected] of cases) {
    await emptyDisk("m3");
    cluster.spawn("m3", flags);
    await cluster.waitForLog("m3", expected);
  }
  assert.deepEqual(await memberIds(), before);
});

test("a member with an emptied data directory replaces itself, repeatedly, and so does the first signer", async () => {
  for (const name of ["m3", "m3", "m1"]) {
    const before = await memberIds();
    await emptyDisk(name);
    cluster.spawn(name, [...autoJoin(name), ...issued(name)]);
    await cluster.waitForLog(name, /published local member/);
    await cluster.out("member", "wait", name);
    const after = await memberIds();
    assert.notEqual(after[name], before[name]);
    assert.deepEqual(after, { ...before, [name]: after[name] });
    const endpoint = `--endpoints=${cluster.urls.get(name)}`;
    assert.equal(await cluster.out("--context=kvorum", endpoint, "get", "kept"), "kept\nvalue\n");
  }
  assert.match((await cluster.ctl("status")).stdout, /the removed member m1\s[^]*held the key/);
  await cluster.out("cert", "issue-member", "m4", "--hosts=m4.test", "--output-dir=tls");
});
