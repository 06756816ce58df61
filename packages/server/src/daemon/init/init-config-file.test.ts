import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { generateSampleFile } from "../../config/sample-file.ts";
import { replaceFile } from "../../base/env/file-io.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { checkCompatible, formatConfigFile, readInitConfig } from "./init-config-file.ts";
import { parseInitOptions } from "./init-options.ts";

const parse = (args: string[], uid = 0, variables = {}) =>
  parseInitOptions(["init", ...args], variables, uid);

async function load(text: string, ...args: string[]) {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await fs.mkdir("/etc", 0o755);
  await replaceFile(fs, "/etc", "k.yml", Buffer.from(text));
  const options = parse(["--config-file=/etc/k.yml", ...args]);
  const config = await readInitConfig(fs, options);
  checkCompatible(config, options);
  return config;
}

test("root gets the paths of the systemd unit, and other users the working directory", () => {
  const paths = (uid: number) => [parse([], uid).configFile, parse([], uid).defaultDataDir];
  assert.deepEqual(paths(0), ["/etc/kvorum/kvorum.conf.yml", "/var/lib/kvorum/data"]);
  assert.deepEqual(paths(1000), [resolve("kvorum.conf.yml"), resolve("kvorum-data")]);
  assert.equal(parse([], 0, { HOME: "/h" }).contextsFile, "/h/.config/kvorumctl/contexts.json");
  assert.match(parse([]).contextsFile, /^\/.*kvorumctl\/contexts.json$/);
});

test("--san can be repeated, and -w is short for --write-out", () => {
  const { sans, printsJson } = parse(["--san", "a.test,[::2]", "--san=*.b.test", "-w", "json"]);
  assert.deepEqual([sans, printsJson], [["a.test", "::2", "*.b.test"], true]);
});

test("rejects invalid flags", () => {
  const cases = [
    ["--data-dir=", /--data-dir is empty/],
    ["--advertise-address=10.0.0.1:2379", /without a scheme or port/],
    ["--advertise-address=10.0.0.300", /is invalid/],
    ["--peer-port=70000", /must be 1 to 65535/],
    ["--context=../x", /may contain only/],
    ["--ca-file=ca.pem", /must be given together/],
  ] as const;
  for (const [flag, expected] of cases) assert.throws(() => parse([flag]), expected);
});

test("accepts the shipped file, its own file, and an operator's tuning", async () => {
  assert.equal((await load(generateSampleFile())).dataDir, "/var/lib/kvorum/data");
  assert.equal((await load(formatConfigFile("/a b/#c"))).dataDir, "/a b/#c");
  const tuned =
    "data-dir: /d/\nname: a\nclient-cert-auth: true\nmember-cert-ttl: 1d\nauto-tls: false\n";
  const { flags } = await load(tuned, "--data-dir=/d", "--member-cert-ttl=24h");
  assert.equal(flags.getRaw("name"), "a");
});

test("rejects a file that contradicts the flags or would weaken the member", async () => {
  await assert.rejects(load("name: a\n"), /must set data-dir to an absolute path/);
  await assert.rejects(load("data-dir: /d\n", "--data-dir=/e"), /sets data-dir to \/d, not \/e/);
  await assert.rejects(
    load("data-dir: /d\n", "--listen-peer-urls=http://[::1]:1"),
    /must use https/,
  );
  const lines = [
    "listen-client-urls: http://127.0.0.1:2379",
    "listen-client-http-urls: http://127.0.0.1:2381",
    'trusted-ca-file: ""',
    "client-cert-auth: false",
    "initial-cluster: a=https://10.0.0.1:2380",
    "peer-auto-tls: true",
    "force-new-cluster: true",
  ];
  for (const line of lines) {
    await assert.rejects(
      load(`data-dir: /d\n${line}\n`),
      new RegExp(`remove ${line.split(":")[0]} from`),
    );
  }
});

test("--audit-log becomes an absolute path, which a new file holds and a rerun accepts", async () => {
  const path = parse(["--audit-log=a.log"]).memberFlags.get("audit-log");
  assert.equal(path, resolve("a.log"));
  assert.equal(parse([], 0, { ETCD_AUDIT_LOG: "stdout" }).memberFlags.get("audit-log"), "stdout");
  const text = formatConfigFile("/d", path);
  assert.equal((await load(text)).flags.getRaw("audit-log"), path);
  assert.equal((await load(text, "--audit-log=a.log")).flags.getRaw("audit-log"), path);
  await assert.rejects(load(text, "--audit-log=/b.log"), /sets audit-log to/);
});
