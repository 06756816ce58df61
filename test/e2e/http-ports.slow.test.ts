/** Tests the HTTP endpoints of real members: separate ports, TLS, and the debug pages. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { Profile } from "@kvorum/proto";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";

const dir = makeTempDir("http-ports");
const testCa = new TestCa();
const ca = testCa.writeFile(dir);
const { certFile, keyFile } = testCa.issueFiles(dir, "member");
const curlSkip = await runCommand("curl", ["--version"]).then(
  () => false as const,
  () => "no curl on this machine",
);

async function startMember(flags: Record<string, string>): Promise<[Cluster, Member]> {
  const cluster = await Cluster.start({ size: 1, flags });
  after(() => cluster.dispose());
  return [cluster, cluster.member(0)];
}

/** Returns the HTTP status that curl reports, or 0 if there is none. */
async function curlStatus(url: string, ...args: string[]): Promise<number> {
  const output = ["-o", join(dir, "answer"), "-w", "%{http_code}"];
  const { stdout } = await runCommand("curl", ["-s", "--cacert", ca, ...output, ...args, url]);
  return Number(stdout);
}

test("with --listen-client-http-urls, HTTP and gRPC are served on separate ports", {
  skip: curlSkip,
}, async () => {
  const [port = 0, metricsPort = 0] = await freePorts(2);
  const url = `https://127.0.0.1:${port}`;
  const [cluster, member] = await startMember({
    "listen-client-http-urls": url,
    "listen-metrics-urls": `https://127.0.0.1:${metricsPort}`,
    "cert-file": certFile,
    "key-file": keyFile,
  });
  await cluster.clientOf(member).put("a").value("1");
  for (const version of ["--http1.1", "--http2"]) {
    assert.equal(await curlStatus(`${url}/health`, version), 200, version);
    assert.equal(await curlStatus(`${url}/v3/kv/range`, version, "-d", '{"key":"YQ=="}'), 200);
    assert.equal(await curlStatus(`https://127.0.0.1:${metricsPort}/metrics`, version), 200);
  }
  assert.equal(await curlStatus(`${member.clientUrl}/health`), 0);
  const rejected = await kvorumctl(url).run([`--cacert=${ca}`, "get", "a"]);
  assert.match(rejected.stderr, /unknown service etcdserverpb\.KV/);
});

/** Returns a profile's sample types and functions. */
async function readProfile(response: Response): Promise<{ types: string[]; functions: string[] }> {
  const profile = Profile.decode(gunzipSync(Buffer.from(await response.arrayBuffer())));
  const stringAt = (index: number): string => profile.stringTable[index]!;
  return {
    types: profile.sampleType.map(({ type, unit }) => `${stringAt(type)}/${stringAt(unit)}`),
    functions: profile.function.map(({ name }) => stringAt(name)),
  };
}

test("the debug pages expose the member's state, but no passwords", async () => {
  const [cluster, member] = await startMember({ "log-level": "debug" });
  const client = cluster.clientOf(member);
  await client.user("root").create("changeme123");
  const fetchText = async (path: string): Promise<string> =>
    (await fetch(member.clientUrl + path)).text();

  const vars = JSON.parse(await fetchText("/debug/vars")) as Record<string, unknown>;
  assert.deepEqual(Object.keys(vars), [
    "cmdline",
    "file_descriptor_limit",
    "kvorum.settings",
    "memstats",
    "raft.status",
  ]);
  const raft = vars["raft.status"] as { id: string; lead: string; raftState: string };
  assert.deepEqual([raft.lead, raft.raftState], [raft.id, "StateLeader"]);

  const requests = await fetchText("/debug/requests?fam=grpc.Recv.etcdserverpb.Auth&b=0&exp=1");
  assert.match(requests, /OK \/etcdserverpb\.Auth\/UserAdd 127\.0\.0\.1:\d+\n/);
  assert.ok(!requests.includes("changeme123"));

  const profiles = `${member.clientUrl}/debug/pprof`;
  const concurrent = Promise.all([1, 2].map(() => fetch(`${profiles}/profile?seconds=1`)));
  for (let index = 0; index < 500; index++) await client.put("a").value(String(index));
  const [profiled, rejected] = (await concurrent).toSorted((a, b) => a.status - b.status);
  assert.deepEqual(
    [profiled!.status, rejected!.status],
    [200, 500],
    "only one profile may run at a time",
  );
  const cpu = await readProfile(profiled!);
  assert.deepEqual(cpu.types, ["samples/count", "cpu/nanoseconds"]);
  assert.ok(cpu.functions.length > 0);
  const heap = await readProfile(await fetch(`${profiles}/heap`));
  assert.deepEqual(heap.types, ["inuse_space/bytes"]);
});

test("profiles and the v2 API are disabled by default", async () => {
  const [, member] = await startMember({});
  for (const path of ["/debug/pprof/", "/debug/requests", "/v2/keys"]) {
    assert.equal((await fetch(member.clientUrl + path)).status, 404, path);
  }
  assert.equal((await fetch(`${member.clientUrl}/debug/vars`)).status, 200);
});
