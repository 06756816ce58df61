import assert from "node:assert/strict";
import { test } from "node:test";
import * as yaml from "yaml";
import { encodeJoinToken } from "../../../base/lib/join-token.ts";
import type { Config } from "../../../config/config.ts";
import type { Environment } from "../../../config/environment.ts";
import { FLAGS_OF_0_2, flagsInScope, NEWER_FLAGS } from "../../../config/flags/flag-scopes.ts";
import { type ConfigResult, parseConfig } from "../../../config/parse-config.ts";
import { resolveJoin } from "./join-settings.ts";

function createToken(invitation: string): string {
  return encodeJoinToken({
    endpoints: ["http://10.0.0.1:2379"],
    clusterId: 1n,
    invitation,
    secret: Buffer.from("secret"),
    expiresMs: 1e12,
    name: "m2",
    caFingerprint: "",
    certificate: new Uint8Array(),
  });
}

const TOKEN = createToken("ab");
const SAMPLE_FILE = `data-dir: d
initial-cluster-state: new
auto-compaction-retention: "1h"
quota-backend-bytes: 2GiB
`;

type Files = Readonly<Record<string, string>>;

function parse(argv: string[], files: Files = {}, env: Environment = {}): ConfigResult {
  const readSaved = (path: string) => (path in files ? Buffer.from(files[path] ?? "") : undefined);
  return parseConfig({
    argv,
    env,
    versions: { etcd: "", kvorum: "", node: "", platform: "" },
    readSaved,
    readFile: (path) => readSaved(path) ?? assert.fail(`cannot read ${path}`),
    listWorkingDirectory: () => Object.keys(files).map((path) => path.replace(/\/.*/, "")),
    resolveJoin,
    loadYaml: () => yaml,
  });
}

function run(...input: Parameters<typeof parse>): Config {
  const result = parse(...input);
  assert.equal(result.kind, "run", JSON.stringify(result));
  return result.config;
}

function saved(fields: object): string {
  const flags = { name: "m2", "initial-cluster-state": "existing" };
  return JSON.stringify({
    invitation: "ab",
    memberId: "1",
    clusterId: "1",
    flags,
    files: [],
    ...fields,
  });
}

test("a flag that release 0.2.0 saves is still saved, and any other is stored separately", () => {
  const saved = flagsInScope("shared", "host", "saved");
  assert.deepEqual([...FLAGS_OF_0_2, ...NEWER_FLAGS].sort(), saved);
  assert.ok(NEWER_FLAGS.includes("audit-log") && NEWER_FLAGS.includes("backup-to"));
});

test("a member passes on shared settings, and names those that it cannot pass on", () => {
  const config = run([
    "--enable-v2",
    "--wal-dir=w",
    "--auth-token=jwt,sign-method=HS256,priv-key=k",
  ]);
  assert.deepEqual(config.shared, [{ flag: "enable-v2", value: "true" }]);
  assert.deepEqual(config.hostSpecificFlags, ["auth-token"]);
});

test("a join file may hold a token or a pasted line, as any editor saves it", () => {
  for (const text of [`\uFEFF ${TOKEN}\r\n\r\n`, `$ sudo kvorum --join="${TOKEN}"\n`]) {
    assert.equal(run(["--join-file=f"], { f: text }).join?.source, TOKEN);
  }
  const line = `kvorum --join ${TOKEN} \\\n --initial-advertise-peer-urls http://h:1`;
  assert.equal(
    run(["--join-file=f"], { f: line }).flags["initial-advertise-peer-urls"][0]?.text,
    "http://h:1",
  );
});

test("the invitation applies with a configuration file, from every source", () => {
  const files = { c: "data-dir: d", keyed: "join-file: f", f: TOKEN };
  for (const config of [
    run(["--config-file=c", "--join-file=f"], files),
    run(["--config-file=c"], files, { ETCD_JOIN_FILE: "f" }),
    run(["--config-file=c"], files, { ETCD_JOIN: TOKEN }),
    run(["--config-file=keyed"], files),
  ]) {
    assert.deepEqual([config.name, config.join?.source], ["m2", TOKEN]);
  }
});

test("a joined member restarts when its join file is gone, empty, damaged or stale", () => {
  const member = { "m2.etcd/joined/settings.json": saved({ joinFile: "f" }) };
  for (const file of [{}, { f: "" }, { f: TOKEN.slice(0, 20) }, { f: createToken("cd") }]) {
    const { join, dataDir, flags } = run(["--join-file=f"], { ...member, ...file });
    assert.deepEqual(
      [join, dataDir, flags["initial-cluster-state"]],
      [undefined, "m2.etcd", "existing"],
    );
  }
});

test("an invitation to another cluster is never ignored", () => {
  const member = { "d/joined/settings.json": saved({ clusterId: "2" }) };
  const token = createToken("cd");
  for (const result of [
    parse(["--data-dir=d"], member, { ETCD_JOIN: token }),
    parse(["--data-dir=d", `--join=${token}`], member),
    parse(["--data-dir=d", "--join-file=f"], { ...member, f: token }),
    parse(["--data-dir=d", "--join=http://10.0.0.1:2379"], member),
  ]) {
    assert.equal(result.kind, "exit");
    assert.match(JSON.stringify(result.notices), /another cluster.*move the directory aside/);
  }
});

test("a joined member warns about an invitation that it cannot compare", () => {
  const member = { "d/joined/settings.json": saved({}) };
  const warns = (argv: string[], env?: Environment): boolean =>
    parse(["--data-dir=d", ...argv], member, env).notices.some(({ msg }) =>
      msg.startsWith("ignoring the invitation"),
    );
  assert.ok(warns([], { ETCD_JOIN: TOKEN.slice(0, 20) }));
  assert.ok(warns(["--join-file=-"]));
  assert.ok(!warns([], { ETCD_JOIN: TOKEN }) && !warns(["--join-file=deleted"]) && !warns([]));
});

test("the unedited values of the shipped file yield to the cluster's", () => {
  const { join } = run(["--config-file=c", `--join=${TOKEN}`], { c: SAMPLE_FILE });
  assert.deepEqual(Object.fromEntries(join?.explicitFlags ?? []), { "data-dir": "d", name: "m2" });
  const c = SAMPLE_FILE.replace('"1h"', '"2h"');
  const settings = saved({ sampleValues: join?.sampleValues });
  const { flags } = run(["--config-file=c"], { c, "d/joined/settings.json": settings });
  assert.deepEqual(
    [flags["initial-cluster-state"], flags["auto-compaction-retention"]],
    ["existing", "2h"],
  );
});

test("a saved authority-key-file is the default of --ca-key-file", () => {
  const keyFile = (fields: object, ...args: string[]): string =>
    run(["--data-dir=d", ...args], { "d/joined/settings.json": saved(fields) }).flags[
      "ca-key-file"
    ];
  const files = ["authority-key-file"];
  assert.match(keyFile({ files }), /d\/joined\/authority-key-file\.pem$/);
  assert.equal(keyFile({ flags: { "authority-key-file": "/a" } }), "/a");
  assert.equal(keyFile({ files, newerFlags: { "ca-key-file": "/b" } }), "/b");
  assert.equal(keyFile({ files }, "--ca-key-file=/c"), "/c");
});

test("errors about settings do not quote secrets", () => {
  for (const result of [
    parse(["--join=s3cret"]),
    parse(["---discovery-password=s3cret"]),
    parse(["--discovery-password s3cret"]),
    parse(["--snapshot-count=kvorum1_eys3cret"]),
    parse(["--join-file=f"], { f: "s3cret" }),
    parse(["--config-file=c"], { c: "discovery-password: *s3cret" }),
    parse(["--snapshot-count=1"], {}, { ETCD_DISCOVERY_USER: "u:s3cret", ETCD_JOIN: "s3cret" }),
  ]) {
    assert.equal(result.kind, "exit");
    // The logger redacts the arguments in the first notice.
    assert.doesNotMatch(JSON.stringify([result.stderr, result.notices.slice(1)]), /s3cret/);
  }
});
