import assert from "node:assert/strict";
import { test } from "node:test";
import * as yaml from "yaml";
import { applyConfigFile } from "../config-file.ts";
import { applyEnvironment } from "../environment.ts";
import { supported } from "./definition.ts";
import { FlagSet } from "./flag-set.ts";
import { FLAGS } from "./flags.ts";
import { parseSubcommand } from "./subcommand.ts";

function parseFlags(...args: string[]): FlagSet {
  const flags = new FlagSet(FLAGS);
  flags.parse(args);
  return flags;
}

const WITH_UNITS = [
  ["history-max-bytes", "4GiB", "4294967296"],
  ["history-max-bytes", "1.5 GB", "1500000000"],
  ["history-retention", "7d", "168h"],
  ["join-timeout", "1d12h", "36h"],
  ["quota-backend-bytes", "8GiB", "8589934592"],
  ["max-request-bytes", "2MiB", "2097152"],
  ["bootstrap-defrag-threshold-megabytes", "1GiB", "1024"],
  ["auto-compaction-retention", "2w", "336h"],
  ["corrupt-check-time", "1d", "24h"],
  ["grpc-keepalive-timeout", "30s", "30s"],
  ["election-timeout", "2.5s", "2500"],
  ["auth-token-ttl", "1h", "3600"],
  ["auth-token", "jwt,ttl=1d,sign-method=HS256", "jwt,ttl=24h,sign-method=HS256"],
] as const;

for (const [name, text, plain] of WITH_UNITS) {
  test(`${name} accepts ${text} from flags, variables and files, and stores it in etcd's syntax`, () => {
    const [fromVariable, fromFile] = [new FlagSet(FLAGS), new FlagSet(FLAGS)];
    const variable = `ETCD_${name.toUpperCase().replaceAll("-", "_")}`;
    applyEnvironment(fromVariable, { [variable]: text });
    applyConfigFile(fromFile, { path: "f", text: `${name}: ${text}` }, yaml);
    const { kind } = FLAGS.get(name)!;
    for (const flags of [parseFlags(`--${name}`, text), fromVariable, fromFile]) {
      assert.equal(flags.getRaw(name), plain);
      assert.equal(flags.get(name, kind), parseFlags(`--${name}=${plain}`).get(name, kind));
    }
  });
}

test("plain numbers have the same meaning as in etcd", () => {
  const quota = (text: string): number =>
    parseFlags("--quota-backend-bytes", text).get("quota-backend-bytes", "int");
  assert.deepEqual(["010", "0x1B", "-1"].map(quota), [8, 27, -1]);
  assert.throws(() => quota("1.5"), /: parse error$/);
});

test("an invalid value gets etcd's error for etcd flags, and an example for Kvorum-only flags", () => {
  assert.throws(() => parseFlags("--quota-backend-bytes=8G"), {
    message: 'invalid value "8G" for flag -quota-backend-bytes: parse error',
  });
  assert.throws(() => parseFlags("--auth-token-ttl=1500ms"), /"1500ms" .*: parse error$/);
  assert.throws(() => parseFlags("--history-max-bytes=4G"), /a size such as 4GiB/);
  assert.throws(() => parseFlags("--history-retention=7"), /a duration such as 90s/);
});

test("a Kvorum-only flag neither takes a flag as its value nor is taken as a value", () => {
  for (const args of [
    ["--join", "--data-dir=d"],
    ["--join", "-misspelled"],
    ["--ca-key-file", "--"],
    ["--name", "--join=token"],
    ["--data-dir", "-join", "token"],
  ]) {
    assert.throws(() => parseFlags(...args), /is followed by a flag/, args.join(" "));
  }
  assert.equal(parseFlags("--join=--x").get("join", "string"), "--x");
  assert.equal(parseFlags("--leader-priority", "-5").get("leader-priority", "int"), -5);
  assert.equal(parseFlags("--name", "--pre-vote").get("name", "string"), "--pre-vote");
});

test("all flags of a Kvorum-only subcommand are Kvorum-only", () => {
  const command = { words: "x", flags: [supported("data-dir", "string", "", "")] };
  const argv = ["x", "--data-dir", "--verbose"];
  assert.throws(
    () => parseSubcommand({ ...command, extension: true }, argv),
    /is followed by a flag/,
  );
  assert.equal(parseSubcommand(command, argv).get("data-dir", "string"), "--verbose");
});
