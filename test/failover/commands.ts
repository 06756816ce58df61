/** The commands of the failover matrix, each with the library's equivalent. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { type Client, Election, Mutex, prefixRange, toText } from "@kvorum/client";
import { type BackgroundCommand, runInBackground } from "../ctl/background.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Ctl } from "../harness/ctl.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

function printed(
  command: BackgroundCommand,
  isDone: (output: string) => boolean,
): Promise<boolean> {
  return waitFor(() => {
    if (/Error|Warning/.test(command.errors())) throw new PermanentError(command.errors());
    return isDone(command.output());
  }, "a command's output");
}

async function runUntil(ctl: Ctl, text: string, ...args: string[]): Promise<number | null> {
  const command = runInBackground(ctl, ...args);
  await printed(command, (output) => output.includes(text)).catch(async (error: unknown) => {
    await command.interrupt("SIGKILL");
    throw error;
  });
  return command.interrupt();
}

const NEW_PEER = "http://127.0.0.1:1";

/** `connect` returns a client that has not been used yet. */
export type Command = (ctl: Ctl, connect: () => Client, prefix: string) => Promise<void>;

export const put: Command = async (ctl, connect, prefix) => {
  assert.equal(await ctl.out("put", `${prefix}1`, "one"), "OK\n");
  await connect().kv.put({ key: `${prefix}2`, value: "two" });
};

/** These can run repeatedly and concurrently. The keys 0, 1 and 2 under the prefix must hold "zero", "one" and "two". */
export const COMMANDS: Record<string, Command> = {
  async "get --prefix"(ctl, connect, prefix) {
    assert.equal(
      await ctl.out("get", "--prefix", prefix, "--print-value-only"),
      "zero\none\ntwo\n",
    );
    const { kvs } = await connect().kv.range(prefixRange(prefix));
    assert.deepEqual(
      kvs.map(({ version }) => version),
      [1, 1, 1],
    );
  },
  async watch(ctl, connect, prefix) {
    await runUntil(ctl, "two", "watch", `${prefix}2`, "--rev=1");
    const { value } = await connect()
      .watch({ key: `${prefix}2`, startRevision: 1 })
      .events()
      .next();
    assert.equal(toText(value?.kv?.value), "two");
  },
  async "lease grant and keep-alive"(ctl, connect) {
    const [, id = ""] = (await ctl.out("lease", "grant", "60")).split(" ");
    await runUntil(ctl, "keepalived with TTL(60)", "lease", "keep-alive", id);
    const { ID } = await connect().lease.grant({ TTL: 60 });
    assert.equal((await connect().lease.keepAlive(ID).next()).value?.TTL, 60);
  },
  async lock(ctl, connect) {
    const name = randomUUID();
    assert.equal(await ctl.out("lock", name, "echo", "ran"), "ran\n");
    assert.equal(await connect().withLock(name, () => Promise.resolve("ran")), "ran");
  },
  async elect(ctl, connect) {
    const name = randomUUID();
    assert.equal(await runUntil(ctl, "first", "elect", name, "first"), 0);
    const election = new Election(await connect().session(), name);
    await election.campaign("second");
    assert.equal(toText((await election.leader())?.value), "second");
  },
};

/** The key 2 under the prefix must have been written. */
export const saveSnapshot: Command = async (ctl, _connect, prefix) => {
  const file = join(makeTempDir("snapshot"), "backup.db");
  // A call that a proxy gives to a silent member is repeated only after 30 seconds without data.
  const { code, stderr } = await ctl.run(
    ["snapshot", "save", file, "--require-quorum", "--quiet"],
    {
      timeoutMs: 120_000,
    },
  );
  assert.equal(code, 0, stderr);
  assert.ok(readFileSync(file).includes(`${prefix}2`), "the snapshot lacks the latest write");
};

/** The command first inspects the members, and each of those requests can time out on the failed one. */
export async function removeMember(ctl: Ctl, member: string): Promise<void> {
  const { code, stdout, stderr } = await ctl.run(["member", "remove", member], {
    timeoutMs: 90_000,
  });
  assert.equal(code, 0, stderr);
  assert.match(stdout, /removed from/);
}

export const addAndRemoveMember: Command = async (ctl, connect) => {
  const added = await ctl.out("member", "add", "new", "--learner", `--peer-urls=${NEW_PEER}`);
  await removeMember(ctl, added.split(/ +/)[1]!);
  const { member } = await connect().cluster.memberAdd({
    peerURLs: [`${NEW_PEER}0`],
    isLearner: true,
  });
  const { members } = await connect().cluster.memberRemove(member!.ID);
  assert.ok(members.every(({ name }) => name !== ""));
};

/** Opens watches, keep-alives and locks. The returned function checks that they have survived. */
export async function openStreams(
  t: TestContext,
  ctl: Ctl,
  client: Client,
): Promise<(onPutError: (error: unknown) => Promise<void>) => Promise<void>> {
  await client.kv.put({ key: "k/0", value: "zero" });
  const session = await client.session({ ttlSeconds: 10 });
  const mutex = new Mutex(session, "library");
  await mutex.lock();
  const { signal } = mutex;
  const events = client.watch({ ...prefixRange("k/"), startRevision: 1 }).events();
  await events.next();
  const { ID } = await client.lease.grant({ TTL: 10 });
  const keepAlive = runInBackground(ctl, "lease", "keep-alive", ID.toString(16));
  const watch = runInBackground(ctl, "watch", "--prefix", "k/", "--rev=1");
  const lock = runInBackground(ctl, "lock", "held");
  t.after(() => Promise.all([keepAlive, watch, lock].map(({ interrupt }) => interrupt("SIGKILL"))));
  for (const command of [keepAlive, watch, lock]) await printed(command, (output) => output !== "");
  return async (onPutError) => {
    const renewals = keepAlive.output();
    for (const value of ["one", "two"]) {
      assert.equal(toText((await events.next()).value?.kv?.value), value);
    }
    await client.kv.put({ key: "k/3", value: "three" }).catch(onPutError);
    await printed(watch, (output) => output.includes("three"));
    assert.deepEqual(watch.output().match(/k\/\d/g), ["k/0", "k/1", "k/2", "k/3"]);
    await printed(keepAlive, (output) => output !== renewals);
    assert.equal(signal.aborted, false, "the library lost its lock");
    assert.equal(await lock.interrupt(), 0, lock.errors());
    await Promise.all([watch.interrupt(), keepAlive.interrupt()]);
  };
}
