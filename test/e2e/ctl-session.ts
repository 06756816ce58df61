/**
 * Runs a long CLI session against three members, with etcdctl or kvorumctl, and compares the transcript with
 * a recording of etcdctl against etcd (`testdata/ctl-session.txt`). To update the recording, run:
 *
 *     KVORUM_TEST_SERVER=etcd REWRITE=1 node --conditions=source test/e2e/etcdctl.slow.test.ts
 */
import assert from "node:assert/strict";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import { CAUSE_LINES, type Ctl, type CtlName, openCtl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Transcript } from "./transcript.ts";

const recordingFile = join(import.meta.dirname, "testdata/ctl-session.txt");

async function keys(t: Transcript): Promise<void> {
  t.title("keys");
  await t.runAll(
    ["put", "a", "1"],
    ["put", "--prev-kv", "a", "2"],
    ["get", "a"],
    ["get", "a", "-w", "json"],
    ["get", "a", "-w", "fields"],
    ["get", "a", "--hex"],
    ["get", "missing"],
    ["get", "missing", "-w", "json"],
    ["put", "dir/x", "10"],
    ["put", "dir/y", "9"],
    ["put", "dir/z", "8"],
  );
  await t.run(["put", "dir/stdin"], { input: "from the input" });
  await t.runAll(
    ["get", "--prefix", "dir/"],
    ["get", "--prefix", "dir/", "--keys-only"],
    ["get", "--prefix", "dir/", "--print-value-only"],
    ["get", "--prefix", "dir/", "--count-only", "-w", "fields"],
    ["get", "--prefix", "dir/", "--limit", "2", "-w", "json"],
    ["get", "--prefix", "dir/", "--order", "DESCEND", "--sort-by", "KEY"],
    ["get", "--prefix", "dir/", "--sort-by=VALUE"],
    ["get", "dir/x", "dir/z"],
    ["get", "--from-key", "dir/z"],
    ["get", "a", "--rev", "2"],
    ["get", "a", "--rev=99"],
    ["get", "a", "--consistency=s"],
    ["put", "a", "3", "--ignore-value"],
    ["put", "a", "--ignore-value"],
    ["put", "missing", "--ignore-value"],
    ["del", "dir/x", "--prev-kv"],
    ["del", "dir/x"],
    ["del", "--prefix", "dir/", "-w", "json"],
  );
}

async function transactions(t: Transcript): Promise<void> {
  t.title("transactions");
  const txn = (input: string, ...flags: string[]): Promise<unknown> =>
    t.run(["txn", ...flags], { input });
  await txn('mod("a") > "0"\n\nput t "one two"\nget a\n\nput t no\n\n');
  await txn('val("a") = "nothing"\n\nput t yes\n\nget t\ndel t\n\n');
  await txn('ver("t") = "0"\ncreate("a") != "0"\n\nget a\n\n\n', "-w", "json");
  await txn('mod("a") "0"\n\n\n\n');
  await txn('ver("a") > "0"\n\nput x 1\nput x 2\n\n\n');
  await txn('ver("a") > "0"\n\nfrobnicate x\n\n\n');
}

async function usageErrors(t: Transcript): Promise<void> {
  t.title("mistakes");
  await t.runAll(
    ["get"],
    ["get", "a", "--order=UP"],
    ["get", "a", "--sort-by=SIZE"],
    ["get", "a", "-w", "table"],
    ["get", "a", "-w", "xml"],
    ["get", "--prefix", "--from-key", "a"],
    ["frobnicate"],
    ["put", "a", "b", "--frobnicate"],
    ["lease", "timetolive", "xyz"],
    ["lease", "grant"],
    ["lease", "grant", "soon"],
    ["lease", "revoke", "4711"],
    ["put", "a", "b", "--lease=4711"],
    ["member", "add"],
    ["member", "add", "x"],
    ["member", "remove", "4711"],
    ["compaction", "999999"],
    ["compaction", "soon"],
  );
}

async function leases(t: Transcript, ctl: Ctl): Promise<void> {
  t.title("leases");
  const granted = await ctl.out("lease", "grant", "600");
  const id = /^lease ([0-9a-f]{16}) granted with TTL\(600s\)\n$/.exec(granted)?.[1];
  assert.ok(id, `unexpected output of lease grant: ${granted}`);
  t.maskId(BigInt(`0x${id}`), "<lease>");
  await t.runAll(
    ["put", "leased", "v", `--lease=${id}`],
    ["lease", "timetolive", id, "--keys"],
    ["lease", "list"],
    ["lease", "keep-alive", "--once", id],
    ["lease", "keep-alive", "--once", id, "-w", "json"],
    ["get", "leased", "-w", "json"],
    ["lease", "revoke", id],
    ["get", "leased"],
    ["lease", "timetolive", id],
    ["lease", "timetolive", id, "-w", "json"],
    ["lease", "keep-alive", "--once", id],
    ["lease", "list"],
  );
}

/** Runs a long-running command until it prints `expected`, then interrupts it. */
async function runUntilPrinted(ctl: Ctl, args: string[], expected: string): Promise<string> {
  const [program = "", ...programArgs] = ctl.command;
  const child = startCommand(program, [...programArgs, `--endpoints=${ctl.endpoints}`, ...args], {
    env: minimalEnv(),
  });
  let stdout = "";
  child.stdout?.on("data", (chunk: Buffer) => (stdout += chunk.toString()));
  let stderr = "";
  child.stderr?.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  const printed = (): boolean => stdout.includes(expected);
  await waitFor(printed, `"${expected}" from ${args.join(" ")}`).catch((error: unknown) => {
    throw new Error(`${String(error)}; it printed:\n${stdout}${stderr}`);
  });
  child.kill("SIGINT");
  await waitFor(() => child.exitCode ?? child.signalCode, "the watch to exit");
  return stdout;
}

async function watches(t: Transcript, ctl: Ctl): Promise<void> {
  t.title("watch");
  const { header } = await ctl.json<{ header: { revision: number } }>("put", "w/a", "1");
  await ctl.out("put", "w/b", "2");
  await ctl.out("put", "w/a", "3");
  await ctl.out("del", "w/b");
  await ctl.out("put", "w/last", "end");
  const from = `--rev=${header.revision}`;
  for (const args of [
    ["watch", "--prefix", "w/", from],
    ["watch", "--prefix", "w/", from, "--prev-kv"],
    ["watch", "w/a", "w/z", from, "-w", "fields"],
  ]) {
    t.append(`$ ${args.join(" ")}\n${await runUntilPrinted(ctl, args, "end")}`);
  }
  const script =
    'printf "%s\\n" "$ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE" "$ETCD_WATCH_KEY" finished';
  const exec = ["watch", "w/last", from, "--", "sh", "-c", script];
  t.append(`$ watch with a command\n${await runUntilPrinted(ctl, exec, "finished")}`);
}

async function maintenance(t: Transcript, ctl: Ctl, cluster: Cluster): Promise<void> {
  t.title("endpoints");
  for (const format of ["simple", "json", "table", "fields"]) {
    await t.runUnordered(["endpoint", "health", "-w", format]);
  }
  await t.runAll(
    ["alarm", "list"],
    ["alarm", "disarm"],
    ["defrag"],
    ["compaction", "5"],
    ["compaction", "5"],
    ["get", "a", "--rev=3"],
    ["get", "a", "--rev=5", "--print-value-only"],
  );
  await checkHashes(t, ctl);
  await statusTable(t, ctl, cluster);
}

async function checkHashes(t: Transcript, ctl: Ctl): Promise<void> {
  interface HashKV {
    HashKV: { hash: number };
  }
  const responses = await ctl.json<HashKV[]>("endpoint", "hashkv", "--cluster");
  assert.equal(responses.length, 3);
  const hashes = new Set(responses.map((response) => response.HashKV.hash));
  assert.equal(hashes.size, 1, `members disagree: ${JSON.stringify(responses)}`);
  t.mask(String([...hashes][0]), "<hash>");
  await t.runAll(["endpoint", "hashkv"], ["endpoint", "hashkv", "-w", "table"]);
}

/** Compares only selected columns, because sizes and indexes differ between servers. */
async function statusTable(t: Transcript, ctl: Ctl, cluster: Cluster): Promise<void> {
  const table = await ctl.out("endpoint", "status", "-w", "table");
  const rows = table.split("\n").map((line) => line.split("│").map((cell) => cell.trim()));
  t.append(`status columns: ${(rows[1] ?? []).join(" | ")}\n`);
  const leader = await cluster.leader();
  for (const member of cluster.members) {
    const row = rows.find((cells) => cells[1] === member.endpoint);
    assert.ok(row, `no row for ${member.endpoint} in\n${table}`);
    assert.equal(row[9], String(member === leader), "is leader");
    assert.match(row[5] ?? "", /^\d+(\.\d+)? [kM]?B$/, "db size");
    assert.match(row[7] ?? "", /^\d+%$/, "percentage not in use");
    assert.ok(Number(row[12]) >= Number(row[13]), "the applied index exceeds the raft index");
    t.append(`${[1, 2, 3, 8, 10, 14, 15, 16].map((column) => row[column]).join(" | ")}\n`);
  }
}

async function leadership(t: Transcript, ctl: Ctl, cluster: Cluster): Promise<void> {
  t.title("leadership");
  const leader = await cluster.leader();
  const next = cluster.members.find((member) => member !== leader);
  assert.ok(next);
  const id = async (member: Member): Promise<string> =>
    BigInt((await cluster.statusOf(member)).id).toString(16);
  const moved = await ctl.out("move-leader", await id(next));
  assert.equal(
    moved,
    `Leadership transferred from ${await id(leader)} to ${await id(next)}\n`,
    "move-leader",
  );
  await waitFor(async () => (await cluster.leader()) === next, `${next.name} to become leader`);
  const rejected = await ctl.withEndpoints(leader.endpoint).run(["move-leader", await id(leader)]);
  assert.equal(rejected.code, 128);
  t.append(
    `$ move-leader without the leader\n${rejected.stderr.replace(CAUSE_LINES, "").replaceAll(leader.endpoint, "<follower>")}`,
  );
}

/**
 * A member rejects additions until it has been connected to its peers for five seconds. Each member gets there at a
 * different time, and etcdctl sends every command to a random one. A duplicate URL is detected after that check.
 */
async function waitUntilReconfigurable(cluster: Cluster): Promise<void> {
  for (const member of cluster.members) {
    const client = createClient({ endpoints: [member.endpoint], commandTimeoutMs: 5000 });
    const addDuplicate = () => client.cluster.memberAdd({ peerURLs: [member.peerUrl] });
    await waitFor(
      () => assert.rejects(addDuplicate, /Peer URLs already exists/).then(() => true),
      `${member.name} to accept member changes`,
    ).finally(() => client.close());
  }
}

async function membership(t: Transcript, ctl: Ctl, cluster: Cluster): Promise<void> {
  t.title("membership");
  for (const format of ["simple", "table", "json", "fields"]) {
    await t.runUnordered(["member", "list", "-w", format]);
  }
  await waitUntilReconfigurable(cluster);
  const added = await cluster.newMember("m3");
  t.maskUrls("m3");
  const output = await ctl.out("member", "add", "m3", "--learner", `--peer-urls=${added.peerUrl}`);
  const id = /^Member\s+([0-9a-f]+) added/.exec(output)?.[1] ?? "";
  t.maskId(BigInt(`0x${id}`), "<m3>");
  const initial = /ETCD_INITIAL_CLUSTER="(.*)"/.exec(output)?.[1] ?? "";
  const sorted = initial.split(",").sort().join(",");
  t.append(`$ member add m3 --learner\n${output.replace(initial, sorted)}`);
  await t.runUnordered(["member", "list"]);
  await t.run(["member", "add", "m4", "--learner", "--peer-urls=http://127.0.0.1:1"]);

  added.flags["initial-cluster"] = initial;
  added.flags["initial-cluster-state"] = "existing";
  await added.start();
  const promoted = await waitFor(async () => {
    const attempt = await ctl.run(["member", "promote", id]);
    if (attempt.code !== 0) assert.match(attempt.stderr, /in sync with leader/);
    return attempt.code === 0 ? attempt : undefined;
  }, "the learner to be promoted");
  t.append(`$ member promote <m3>\n${promoted.stdout}`);
  await t.runUnordered(["member", "list"]);
  await t.runAll(
    ["member", "promote", id],
    ["member", "update", id, `--peer-urls=${added.peerUrl}`],
    ["member", "remove", id],
    ["member", "remove", id],
  );
  const exit = await added.exited();
  t.append(`the removed member: exit ${exit.code ?? exit.signal}\n`);
  cluster.members.splice(cluster.members.indexOf(added), 1);
  await t.runUnordered(["member", "list"]);
  await t.run(["put", "three", "again"]);
}

async function snapshot(t: Transcript, ctl: Ctl, cluster: Cluster): Promise<void> {
  t.title("snapshot");
  const file = join(cluster.dir, "saved.db");
  t.mask(file, "<file>");
  const single = new Transcript(cluster, ctl.withEndpoints(cluster.member(0).endpoint));
  single.mask(file, "<file>");
  await single.run(["snapshot", "save", file]);
  t.append(single.text);
  assert.equal(statSync(file).size % 512, 32, "a snapshot ends with a 32-byte checksum");
}

async function recordSession(name: CtlName): Promise<string> {
  const cluster = await Cluster.start({ size: 3 });
  after(() => cluster.dispose());
  const opened = await openCtl(name, cluster.endpoints);
  assert.equal(opened.skip, false);
  if (opened.skip !== false) return "";
  const { ctl } = opened;
  const t = new Transcript(cluster, ctl);
  t.mask(name, "<ctl>");
  const list = await cluster.clientOf(cluster.member(0)).cluster.memberList({});
  t.maskId(BigInt(list.header.cluster_id), "<cluster>");
  for (const member of list.members) t.maskId(BigInt(member.ID), `<${member.name}>`);
  const parts = [keys, transactions, usageErrors, leases, watches, maintenance];
  for (const part of parts) await part(t, ctl, cluster);
  await leadership(t, ctl, cluster);
  await membership(t, ctl, cluster);
  await snapshot(t, ctl, cluster);
  await checkPlainTerminalOutput(ctl);
  return t.text;
}

/** Checks that output stays plain on a terminal without HOME, LANG and TERM, which is how etcd's tests run the CLI. */
async function checkPlainTerminalOutput(ctl: Ctl): Promise<void> {
  const onTerminal = async (...args: string[]): Promise<string> =>
    (await ctl.run(args, { pty: true })).stdout;
  assert.equal(await onTerminal("put", "pty", "x"), "OK\r\n");
  assert.equal(await onTerminal("get", "pty"), "pty\r\nx\r\n");
  assert.equal(await onTerminal("get", "missing"), "");
}

export async function describeSession(name: CtlName): Promise<void> {
  const opened = await openCtl(name, "");
  describe(`a session with ${name}`, { skip: opened.skip }, () => {
    test("matches the recorded session of etcdctl with etcd", async () => {
      const text = await recordSession(name);
      const rewrite = process.env["REWRITE"] !== undefined && name === "etcdctl";
      if (rewrite && serverKind() === "etcd") writeFileSync(recordingFile, text);
      assert.deepEqual(text.split("\n"), readFileSync(recordingFile, "utf8").split("\n"));
    });
  });
}
