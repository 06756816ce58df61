/**
 * Starts the server with bad input: invalid flags, a port in use, another cluster's data, corrupt files. It
 * must report the error in one clear line, exit with a nonzero code, and leave the data unchanged.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const SECTOR_BYTES = 512;
const LONG_VALUE = "long ".repeat(600);

interface StartupFailure {
  readonly code: number | undefined;
  /** The complete output. */
  readonly output: string;
}

/** Runs a server that is expected to exit on its own. */
async function runUntilExit(argv: readonly string[]): Promise<StartupFailure> {
  const [program = "", ...args] = argv;
  const result = await runCommand(program, args, { env: minimalEnv(), timeoutMs: 20_000 });
  const lines = `${result.stdout}${result.stderr}`.split("\n");
  if (serverKind() === "kvorum") {
    const errorLines = lines.filter((line) => /"level":"(error|fatal|panic)"/.test(line));
    assert.ok(
      errorLines.length <= 1,
      `expected one error line, got ${errorLines.length}:\n${lines.join("\n")}`,
    );
    assert.doesNotMatch(result.stderr, /^ +at /m, "the output contains a stack trace");
  }
  return { code: result.code, output: lines.join("\n") };
}

/** Returns a member's command line with some flags overridden. */
function argvWithFlags(
  member: Member,
  changes: Readonly<Record<string, string | undefined>>,
): string[] {
  const changed = new Map<string, string | undefined>([
    ...Object.entries(member.flags),
    ...Object.entries(changes),
  ]);
  const command = member.argv.slice(0, member.argv.length - Object.keys(member.flags).length);
  for (const [flag, value] of changed) {
    if (value !== undefined) command.push(value === "" ? `--${flag}` : `--${flag}=${value}`);
  }
  return command;
}

/** Returns a digest of all files under a directory, to detect any change. */
function fingerprint(dir: string): string {
  const hash = createHash("sha256");
  const entries = readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  for (const file of entries) hash.update(file).update(readFileSync(file));
  return hash.digest("hex");
}

function newestWal(member: Member): string {
  const files = readdirSync(member.dataDir, { recursive: true, encoding: "utf8" });
  const newest = files
    .filter((file) => file.endsWith(".wal"))
    .sort()
    .at(-1);
  assert.ok(newest, "the member has written no WAL");
  return join(member.dataDir, newest);
}

/** Returns the length of the written part of a file, which may be preallocated with zeros. */
function writtenBytes(file: string): number {
  const bytes = readFileSync(file);
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end--;
  return end;
}

/**
 * Simulates a torn write by removing the end of the last write. An etcd file can simply be truncated. A
 * Kvorum segment is preallocated, so an unwritten sector contains zeros.
 */
function tearWalTail(wal: string): void {
  const end = writtenBytes(wal);
  if (serverKind() === "etcd") {
    truncateSync(wal, end - 3);
    return;
  }
  const bytes = readFileSync(wal);
  // The write ends with padding, whose loss would go unnoticed.
  const inValue = bytes.lastIndexOf(LONG_VALUE) + LONG_VALUE.length - 1;
  bytes.fill(0, inValue - (inValue % SECTOR_BYTES), end);
  writeFileSync(wal, bytes);
}

const BAD_FLAG_CASES: readonly {
  readonly name: string;
  readonly flags: Readonly<Record<string, string>>;
  readonly code: number;
  readonly expectedError: RegExp;
}[] = [
  {
    name: "an unknown flag",
    flags: { frobnicate: "" },
    code: 2,
    expectedError: /^flag provided but not defined: -frobnicate$/m,
  },
  {
    name: "an invalid number",
    flags: { "snapshot-count": "many" },
    code: 2,
    expectedError: /^invalid value "many" for flag -snapshot-count: /m,
  },
  {
    name: "an unknown cluster state",
    flags: { "initial-cluster-state": "maybe" },
    code: 2,
    expectedError: /^invalid value "maybe" for flag -initial-cluster-state: /m,
  },
  {
    name: "a URL without a scheme",
    flags: { "listen-client-urls": "127.0.0.1:2379" },
    code: 2,
    expectedError: /^invalid value "127.0.0.1:2379" for flag -listen-client-urls: /m,
  },
  {
    name: "a heartbeat as slow as an election",
    flags: { "heartbeat-interval": "500" },
    code: 1,
    expectedError:
      /--election-timeout\[1000ms\] should be at least as 5 times as --heartbeat-interval\[500ms\]/,
  },
  {
    name: "a host name to bind to",
    flags: { "listen-client-urls": "http://example.com:1" },
    code: 1,
    expectedError: /expected IP in URL for binding \(http:\/\/example.com:1\)/,
  },
  {
    name: "an unknown compaction mode",
    flags: { "auto-compaction-mode": "sometimes" },
    code: 1,
    expectedError: /unknown auto-compaction-mode \\"sometimes\\"/,
  },
  {
    name: "a name that is not in the cluster",
    flags: { name: "other" },
    code: 1,
    expectedError: /couldn't find local name \\"other\\" in the initial cluster configuration/,
  },
  {
    name: "a config file that is not there",
    flags: { "config-file": "/nonexistent/kvorum.yml" },
    code: 1,
    expectedError: /open \/nonexistent\/kvorum.yml: no such file or directory/,
  },
];

describe("the server", () => {
  for (const { name, flags, code, expectedError } of BAD_FLAG_CASES) {
    test(`rejects ${name}`, async () => {
      const cluster = await Cluster.create({ size: 1 });
      const result = await runUntilExit(argvWithFlags(cluster.member(0), flags));
      assert.match(result.output, expectedError);
      assert.equal(result.code, code, result.output);
    });
  }

  test("rejects a positional argument", async () => {
    const cluster = await Cluster.create({ size: 1 });
    const result = await runUntilExit([...cluster.member(0).argv, "extra"]);
    assert.match(result.output, /\\"extra\\" is not a valid flag/);
    assert.equal(result.code, 1, result.output);
  });

  test("rejects a flag that is also set in the environment", async () => {
    const cluster = await Cluster.create({ size: 1 });
    const [program = "", ...args] = cluster.member(0).argv;
    const env = minimalEnv({ ETCD_NAME: "other" });
    const result = await runCommand(program, args, { env });
    assert.match(result.stderr, /conflicting environment variable is shadowed by corresponding/);
    assert.equal(result.code, 1);
  });

  for (const role of ["client", "peer"] as const) {
    test(`fails if its ${role} port is in use`, async () => {
      const cluster = await Cluster.create({ size: 1 });
      const member = cluster.member(0);
      const port = role === "client" ? member.clientPort : member.peerPort;
      const blocker = createServer().listen(port, "127.0.0.1");
      after(() => blocker.close());
      const result = await runUntilExit(member.argv);
      assert.match(
        result.output,
        new RegExp(`listen tcp 127\\.0\\.0\\.1:${port}: bind: address already in use`),
      );
      assert.equal(result.code, 1, result.output);
    });
  }

  test("rejects a data directory that it cannot write to", async () => {
    const cluster = await Cluster.create({ size: 1 });
    const file = join(cluster.dir, "a-file");
    writeFileSync(file, "");
    const result = await runUntilExit(
      argvWithFlags(cluster.member(0), { "data-dir": join(file, "data") }),
    );
    assert.match(result.output, /not a directory/);
    assert.equal(result.code, 1, result.output);
  });

  test("does not join a cluster that it is not a member of", async () => {
    const cluster = await Cluster.start({ size: 1 });
    after(() => cluster.dispose());
    const nonMember = await cluster.newMember("stranger");
    const others = cluster.members.map((member) => `${member.name}=${member.peerUrl}`).join(",");
    const result = await runUntilExit(
      argvWithFlags(nonMember, { "initial-cluster": others, "initial-cluster-state": "existing" }),
    );
    assert.match(result.output, /error validating peerURLs .*: member count is unequal/);
    assert.equal(result.code, 1, result.output);
  });
});

describe("the server on a read-only disk", () => {
  test("reports the error and exits", async (t) => {
    const cluster = await Cluster.create({ size: 1 });
    const member = cluster.member(0);
    mkdirSync(member.dataDir, { mode: 0o700 });
    const mount = `mount -t tmpfs -o ro,mode=0700 tmpfs ${member.dataDir}`;
    const inside = ["--mount", "--map-root-user", "sh", "-c", `${mount} && exec "$@"`, "sh"];
    const probe = await runCommand("unshare", [...inside, "true"]).catch(() => undefined);
    if (probe?.code !== 0) {
      t.skip("mounting is not permitted on this host");
      return;
    }
    const result = await runUntilExit(["unshare", ...inside, ...member.argv]);
    assert.match(result.output, /read-only file system/i);
    assert.notEqual(result.code, 0, result.output);
  });
});

describe("the server with modified data", () => {
  async function createKilledMember(): Promise<{ cluster: Cluster; member: Member }> {
    const cluster = await Cluster.start({ size: 1 });
    const member = cluster.member(0);
    for (let n = 0; n < 50; n++) await cluster.clientOf(member).put(`key/${n}`).value(String(n));
    await cluster.clientOf(member).put("last").value(LONG_VALUE);
    await member.kill();
    return { cluster, member };
  }

  test("drops the torn tail of its WAL, which was never acknowledged", async () => {
    const { cluster, member } = await createKilledMember();
    after(() => cluster.dispose());
    const wal = newestWal(member);
    tearWalTail(wal);
    await member.start();
    const keys = await cluster.clientOf(member).getAll().prefix("key/").keys();
    assert.equal(keys.length, 50);
    const last = await cluster.clientOf(member).get("last").string();
    assert.ok(last === null || last === LONG_VALUE, "a torn write was partially recovered");
    await cluster.clientOf(member).put("and").value("on");
  });

  test("rejects a WAL corrupted in the middle, and leaves all files unchanged", async () => {
    const { cluster, member } = await createKilledMember();
    after(() => cluster.dispose());
    const wal = newestWal(member);
    const bytes = readFileSync(wal);
    const inside = bytes.indexOf("key/10");
    assert.ok(inside > 0, "the key was not found in the WAL");
    bytes.writeUInt8(bytes.readUInt8(inside) ^ 1, inside);
    writeFileSync(wal, bytes);
    const before = fingerprint(join(wal, ".."));
    const result = await runUntilExit(member.argv);
    assert.notEqual(result.code, 0, result.output);
    assert.match(result.output, /crc mismatch|CRC|checksum|corrupt/);
    assert.equal(fingerprint(join(wal, "..")), before, "the WAL was changed");
  });

  test("does not join a cluster with another cluster's data", async () => {
    const cluster = await Cluster.start({ size: 3 });
    after(() => cluster.dispose());
    const leader = await cluster.leader();
    const victim = cluster.members.find((member) => member !== leader);
    assert.ok(victim);
    await cluster.clientOf(leader).put("ours").value("1");
    await victim.kill();
    const { cluster: other, member: otherMember } = await createKilledMember();
    after(() => other.dispose());
    victim.wipe();
    cpSync(otherMember.dataDir, victim.dataDir, { recursive: true });

    victim.spawn();
    const hasDetectedMismatch = (): boolean =>
      cluster.members.some((member) => member.hasLogged("cluster ID mismatch"));
    await waitFor(hasDetectedMismatch, "a member to detect the mismatch").catch(
      (error: unknown) => {
        throw new Error(cluster.logs(30), { cause: error });
      },
    );
    await cluster.clientOf(leader).put("ours").value("2");
    const keys = await cluster.clientOf(leader).getAll().prefix("key/").keys();
    assert.deepEqual(keys, [], "data from the other cluster was accepted");
  });
});
