/**
 * Crosses the commands, and the library's equivalents, with the state of one member and with the kinds of auth. That member
 * is always the first endpoint. Once the others have a leader, each command gets one try, with its default timeouts.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, Election, Mutex, prefixRange, toText } from "@kvorum/client";
import { type BackgroundCommand, runInBackground } from "../ctl/background.ts";
import type { Ctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { type AuthKind, Scene } from "./scene.ts";

/** Longer than a command's timeout. */
const LAG_MS = 6000;

const STATES = {
  dead: (_scene, member) => member.kill(),
  frozen: (_scene, member) => member.pause(),
  "black-holed": (scene, member, id) => {
    scene.network.isolate(member, id);
    scene.dropClientTraffic(member);
  },
  "cut off": (scene, member, id) => scene.network.isolate(member, id),
  // Until the delayed heartbeats arrive, the member is merely cut off.
  lagging: (scene, member, id) => {
    scene.network.delay(member, id, LAG_MS);
    return sleep(LAG_MS);
  },
  removed: (scene, member, id) => {
    const { endpoint } = scene.cluster.members.find((other) => other !== member)!;
    return scene.admin.cluster.memberRemove(id, { endpoint });
  },
  learner: () => undefined,
} satisfies Record<string, (scene: Scene, member: Member, id: bigint) => unknown>;

export type Situation = readonly [state: keyof typeof STATES, role: "leader" | "follower"];

export const SITUATIONS: readonly Situation[] = (Object.keys(STATES) as Situation[0][]).flatMap(
  (state): Situation[] =>
    state === "learner"
      ? [[state, "follower"]]
      : [
          [state, "follower"],
          [state, "leader"],
        ],
);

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
  await printed(command, (output) => output.includes(text));
  return command.interrupt();
}

const NEW_PEER = "http://127.0.0.1:1";

/** Each row has a command and its equivalent. `connect` returns a client that has not been used yet. */
const COMMANDS: Record<string, (ctl: Ctl, connect: () => Client) => Promise<void>> = {
  async put(ctl, connect) {
    assert.equal(await ctl.out("put", "k/1", "one"), "OK\n");
    await connect().kv.put({ key: "k/2", value: "two" });
  },
  async "get --prefix"(ctl, connect) {
    assert.equal(await ctl.out("get", "--prefix", "k/", "--print-value-only"), "zero\none\ntwo\n");
    const { kvs } = await connect().kv.range(prefixRange("k/"));
    assert.deepEqual(
      kvs.map(({ version }) => version),
      [1, 1, 1],
    );
  },
  async watch(ctl, connect) {
    await runUntil(ctl, "two", "watch", "k/2", "--rev=1");
    const { value } = await connect().watch({ key: "k/2", startRevision: 1 }).events().next();
    assert.equal(toText(value?.kv?.value), "two");
  },
  async "lease grant and keep-alive"(ctl, connect) {
    const [, id = ""] = (await ctl.out("lease", "grant", "60")).split(" ");
    await runUntil(ctl, "keepalived with TTL(60)", "lease", "keep-alive", id);
    const { ID } = await connect().lease.grant({ TTL: 60 });
    assert.equal((await connect().lease.keepAlive(ID).next()).value?.TTL, 60);
  },
  async lock(ctl, connect) {
    assert.equal(await ctl.out("lock", "new", "echo", "ran"), "ran\n");
    assert.equal(await connect().withLock("new", () => Promise.resolve("ran")), "ran");
  },
  async elect(ctl, connect) {
    assert.equal(await runUntil(ctl, "first", "elect", "chair", "first"), 0);
    const election = new Election(await connect().session(), "chair");
    await election.campaign("second");
    assert.equal(toText((await election.leader())?.value), "second");
  },
  async "member add and remove"(ctl, connect) {
    const added = await ctl.out("member", "add", "new", "--learner", `--peer-urls=${NEW_PEER}`);
    assert.match(await ctl.out("member", "remove", added.split(/ +/)[1]!), /removed from/);
    const { member } = await connect().cluster.memberAdd({
      peerURLs: [`${NEW_PEER}0`],
      isLearner: true,
    });
    const { members } = await connect().cluster.memberRemove(member!.ID);
    assert.ok(members.every(({ name }) => name !== ""));
  },
};

/** Opens watches, keep-alives and locks. The returned function checks that they have survived. */
async function openStreams(ctl: Ctl, client: Client): Promise<() => Promise<void>> {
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
  for (const command of [keepAlive, watch, lock]) await printed(command, (output) => output !== "");
  return async () => {
    const renewals = keepAlive.output();
    for (const value of ["one", "two"]) {
      assert.equal(toText((await events.next()).value?.kv?.value), value);
    }
    await client.kv.put({ key: "k/3", value: "three" });
    await printed(watch, (output) => output.includes("three"));
    assert.deepEqual(watch.output().match(/k\/\d/g), ["k/0", "k/1", "k/2", "k/3"]);
    await printed(keepAlive, (output) => output !== renewals);
    assert.equal(signal.aborted, false);
    assert.equal(await lock.interrupt(), 0, lock.errors());
    await Promise.all([watch.interrupt(), keepAlive.interrupt()]);
  };
}

interface FailoverOptions {
  readonly kind?: ServerKind;
  readonly engine?: string;
  readonly skip?: string | false;
}

export function testFailover(
  [state, role]: Situation,
  auth: AuthKind,
  { kind = "kvorum", engine, skip = false }: FailoverOptions = {},
): void {
  const server = engine === undefined ? kind : `${kind} on ${engine}`;
  const flags = engine === undefined ? {} : { "storage-engine": engine };
  test(`${server} with ${auth} auth: ${role} ${state}`, { skip }, async (t) => {
    const scene = await Scene.start(t, auth, kind, 3, flags);
    await scene.settle();
    const voters = [...scene.cluster.members];
    const leader = await scene.leaderOf(voters);
    const voter = voters.find((member) => (member === leader) === (role === "leader"))!;
    const victim = state === "learner" ? await scene.addLearner() : voter;
    const [id, ctl] = [await scene.idOf(victim), scene.ctl(victim)];
    const checkStreams = await openStreams(ctl, scene.connect(victim));

    await STATES[state](scene, victim, id);
    await scene.leaderOf(voters.filter((member) => member !== victim));
    // A write that a member accepts before it notices its isolation has an unknown outcome. A read outlasts that.
    if (state === "cut off") await scene.connect(victim).kv.get("k/0");
    if (kind === "etcd" && (state === "cut off" || state === "removed")) {
      const hasNoLeader = async () =>
        (await scene.admin.maintenance.status(victim.endpoint)).leader === 0n;
      await waitFor(async () => !victim.running || hasNoLeader(), "etcd to notice");
    }
    for (const [name, run] of Object.entries(COMMANDS)) {
      // etcd adds no learner while one of three voters is down.
      if (kind === "etcd" && name.startsWith("member add")) continue;
      await t.test(name, () => run(ctl, () => scene.connect(victim)));
    }
    await t.test("open watches, keep-alives and locks", checkStreams);
    if (state === "removed") return;
    await t.test("member remove of that member", async () => {
      assert.match(await ctl.out("member", "remove", victim.name), /removed from/);
    });
  });
}
