import assert from "node:assert/strict";
import { test } from "node:test";
import * as yaml from "yaml";
import { applyConfigFile } from "./config-file.ts";
import { readYaml } from "./yaml-file.ts";
import { decodeFile } from "./text-file.ts";
import type { FlagKind } from "./flags/flag-kinds.ts";
import { FlagSet } from "./flags/flag-set.ts";
import { FLAGS } from "./flags/flags.ts";

function apply(text: string) {
  const flags = new FlagSet(FLAGS);
  const { notices } = applyConfigFile(flags, { path: "c.yml", text }, yaml);
  return { flags, notices: notices.map(({ msg, fields }) => ({ msg, ...fields })) };
}

function parseSetting(name: string, literal: string): unknown {
  const { flags } = apply(`${name}: ${literal}`);
  return flags.get(name, FLAGS.get(name)!.kind as FlagKind);
}

/** The value that etcd parses from each literal, or undefined if etcd rejects it. */
const BOOLEANS: Readonly<Record<string, boolean | undefined>> = {
  yes: true,
  On: true,
  Y: true,
  TRUE: true,
  no: false,
  OFF: false,
  n: false,
  yEs: undefined,
  "1": undefined,
  "'true'": undefined,
  "!!str yes": undefined,
};
const INTEGERS: Readonly<Record<string, number | undefined>> = {
  "8_000_000_000": 8e9,
  "010": 8,
  "08": 8,
  "+010": 8,
  "0o17": 15,
  "0x1F": 31,
  "0b101": 5,
  "-5": -5,
  "1e3": 1000,
  "5.0": 5,
  "5 # with a remark": 5,
  "~": 0,
  "5.5": undefined,
  _5: undefined,
  "'5'": undefined,
  "1e21": undefined,
  "12:30": undefined,
  yes: undefined,
};

test("configuration file: booleans and numbers follow YAML 1.1", () => {
  for (const [literal, value] of Object.entries(BOOLEANS)) {
    if (value === undefined) {
      assert.throws(() => parseSetting("pre-vote", literal), /true or false/);
    } else assert.equal(parseSetting("pre-vote", literal), value, literal);
  }
  for (const [literal, value] of Object.entries(INTEGERS)) {
    const read = (): unknown => parseSetting("quota-backend-bytes", literal);
    if (value === undefined) assert.throws(read, /expected an integer/, literal);
    else assert.equal(read(), value, literal);
  }
  assert.equal(parseSetting("corrupt-check-time", "8_000_000_000"), 8_000);
});

test("configuration file: strings are preserved verbatim", () => {
  for (const text of [
    "00123",
    "1.10",
    "0x10",
    "yes",
    "1e3",
    "2024-01-01",
    "8_000",
    "18446744073709551615",
  ]) {
    assert.equal(parseSetting("initial-cluster-token", text), text);
    assert.equal(parseSetting("name", `"${text}"`), text);
    assert.deepEqual(
      parseSetting("peer-cert-allowed-cn", `[${text}, "a, b"]`),
      [text, "a, b"].sort(),
    );
  }
  assert.equal(parseSetting("name", "null"), "default");
  assert.equal(parseSetting("name", "'null'"), "null");
});

test("configuration file: an unknown key is reported with the nearest known key", () => {
  const text = `
hartbeat-interval: 5
Name: n
peer-transport-security:
  cert_file: c
client-transport-security: {trusted-ca: a}
discovery-config: {secur: {}}
something-else-altogether: 1
name: m`;
  const unknown = "unrecognized configuration key";
  const { flags, notices } = apply(text);
  assert.deepEqual(notices, [
    { msg: unknown, path: "c.yml:2", key: "hartbeat-interval", nearest: "heartbeat-interval" },
    {
      msg: unknown,
      path: "c.yml:5",
      key: "peer-transport-security.cert_file",
      nearest: "cert-file",
    },
    {
      msg: unknown,
      path: "c.yml:6",
      key: "client-transport-security.trusted-ca",
      nearest: "trusted-ca-file",
    },
    { msg: unknown, path: "c.yml:7", key: "discovery-config.secur", nearest: "secure" },
    { msg: unknown, path: "c.yml:8", key: "something-else-altogether" },
    { msg: "duplicate configuration key; using the last value", path: "c.yml:9", key: "name" },
  ]);
  assert.equal(flags.get("name", "string"), "m");
});

test("configuration file: an empty top-level key does not clear a nested one", () => {
  const nested = (ca: string, names: string) =>
    `peer-transport-security: {trusted-ca-file: "${ca}", allowed-cn: [${names}]}\n`;
  const topLevel = (ca: string, names: string) =>
    `peer-trusted-ca-file: "${ca}"\npeer-cert-allowed-cn: [${names}]\n`;
  for (const text of [
    nested("ca", "m1") + topLevel("", ""),
    nested("", "") + topLevel("ca", "m1"),
  ]) {
    const { flags, notices } = apply(text);
    assert.equal(flags.getRaw("peer-trusted-ca-file"), "ca");
    assert.equal(flags.getRaw("peer-cert-allowed-cn"), "m1");
    assert.deepEqual(notices, []);
  }
});

test("configuration file: a key that overrides another key is reported", () => {
  const nested = "client-transport-security: {client-cert-auth: true}\n";
  assert.deepEqual(apply(`${nested}client-cert-auth: true`).notices, []);
  assert.deepEqual(apply(`${nested}client-cert-auth: false`).notices, [
    {
      msg: "conflicting configuration keys; using the last value",
      path: "c.yml:2",
      key: "client-cert-auth",
      overrides: "client-transport-security.client-cert-auth",
    },
  ]);
});

test("configuration file: document start and end markers are ignored", () => {
  const { flags } = apply("---\nname: a\n...\n---\n# the end\n");
  assert.equal(flags.get("name", "string"), "a");
});

test("configuration file: maps can be aliased and merged", () => {
  const text = `
client-transport-security: &tls {cert-file: c, key-file: k}
peer-transport-security:
  key-file: own
  <<: *tls`;
  const { flags, notices } = apply(text);
  assert.equal(flags.get("peer-cert-file", "string"), "c");
  assert.equal(flags.get("peer-key-file", "string"), "own");
  assert.deepEqual(notices, []);
});

test("configuration file: an error or a warning never quotes a secret", () => {
  const lost = ["!secret", "!!secret", "[!secret ]", "&secret", ">5"];
  for (const value of [
    ...lost,
    "*secret",
    "|secret",
    "@secret",
    '"\\secret"',
    "!a!secret",
    '"a" secret',
  ]) {
    assert.throws(
      () => apply(`name: a\ninitial-cluster-token:\n  ${value}\n`),
      ({ message }: Error) => message.startsWith("c.yml:3: ") && !message.includes("secret"),
      value,
    );
  }
  for (const value of ["a #secret", "#secret", "&secret a", "!secret a", '!secret "a"']) {
    const notices = JSON.stringify(apply(`name: a # b\ninitial-cluster-token: ${value}`).notices);
    assert.match(notices, /^\[\{"msg":"[^}]*part of the value[^}]*"c.yml:2"[^}]*\}\]$/, value);
    assert.doesNotMatch(notices, /secret/);
  }
});

test("configuration file: a standard tag keeps its value", () => {
  for (const value of ["!!str 2026-01-01", "!!timestamp 2026-01-01", "!!binary MjAyNi0wMS0wMQ=="]) {
    assert.match(JSON.stringify(readYaml("c.yml", value, yaml)), /"text":"2026-01-01"/, value);
  }
});

test("configuration file: an encoding error names the file and the line", () => {
  assert.equal(decodeFile("c.yml", Buffer.from("\ufeffname: ü\r\n", "utf16le")), "name: ü\n");
  assert.throws(() => decodeFile("c.yml", Buffer.from("\nname: ü", "latin1")), {
    message: "c.yml: not valid UTF-8, or UTF-16 with a BOM; save the file as UTF-8",
  });
});
