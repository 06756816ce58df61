/**
 * Crosses the commands, and the library's equivalents, with the state of one member, the topology and the kind of auth.
 * Clients begin with that member, and have kvorumctl's default timeouts. Writers, streams and one more command are running
 * when it fails. Every command then runs once the others have a leader.
 */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, compare, putOp } from "@kvorum/client";
import { commandWrites, libraryWrites, reportsUnknownOutcome } from "../harness/counter-writes.ts";
import { CountingWriter } from "../harness/counting-writer.ts";
import type { Member } from "../harness/member.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import {
  addAndRemoveMember,
  type Command,
  COMMANDS,
  openStreams,
  put,
  removeMember,
  saveSnapshot,
} from "./commands.ts";
import { type AuthKind, Scene } from "./scene.ts";
import { findSkipReason, type Topology } from "./topologies.ts";

/** Longer than a command's timeout. */
const LAG_MS = 6000;
/** A stream has no timeout of its own. */
const STREAM_LIMIT = { timeout: 45_000 };
const TIMEOUT = /context deadline exceeded|no response/;

export const STATES = {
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

/** Closes the command's clients, which would otherwise keep probing the members. */
async function runCommand(
  command: Command,
  scene: Scene,
  first: Member,
  prefix: string,
): Promise<void> {
  const clients: Client[] = [];
  const connect = (): Client => {
    clients.push(scene.connect(first));
    return clients.at(-1)!;
  };
  try {
    await command(scene.ctl(first), connect, prefix);
  } finally {
    for (const client of clients) client.close();
  }
}

function allowUnknownOutcome(isAllowed: boolean): (error: unknown) => void {
  return (error) => {
    if (!isAllowed || !reportsUnknownOutcome(error)) throw error;
  };
}

/** After an unknown outcome, creates those of the keys k/1, k/2 and so on that are missing. */
async function completePuts(
  scene: Scene,
  victim: Member,
  values: readonly string[],
): Promise<void> {
  // A lagging member may still forward its put.
  await sleep(LAG_MS);
  const { endpoint } = scene.cluster.members.find((other) => other !== victim)!;
  for (const [i, value] of values.entries()) {
    const key = `k/${i + 1}`;
    await scene.admin.kv.txn(
      { compare: [compare(key, "version", "=", 0)], success: [putOp(key, value)] },
      { endpoint },
    );
  }
}

function startWriters(t: TestContext, scene: Scene, first: Member): CountingWriter[] {
  const writers = [
    new CountingWriter("ordered/", libraryWrites(scene.connect(first)), 20),
    new CountingWriter(
      "round-robin/",
      libraryWrites(scene.connect(first, { balancing: "roundRobin" })),
      20,
    ),
    new CountingWriter("script/", commandWrites(scene.ctl(first)), 0),
  ];
  t.after(() => Promise.all(writers.map((writer) => writer.stop())));
  return writers;
}

interface FailoverOptions {
  readonly kind?: ServerKind;
  readonly engine?: string;
  readonly topology?: Topology;
  /** The command that runs across the fault, beside the writers and streams. All at once would overload two cores. */
  readonly command?: string;
  readonly skip?: string | false;
}

export function testFailover(
  [state, role]: Situation,
  drawnAuth: AuthKind,
  {
    kind = "kvorum",
    engine,
    topology = "a list",
    command: early,
    skip = false,
  }: FailoverOptions = {},
): void {
  const server = engine === undefined ? kind : `${kind} on ${engine}`;
  const flags = engine === undefined ? {} : { "storage-engine": engine };
  const isGrpcProxy = topology === "grpc-proxy per member";
  // One proxy keeps giving requests to a member that does not respond, and a write without an ID cannot be resent.
  const keepsLosingCalls =
    ["one nginx", "one HAProxy"].includes(topology) &&
    ["frozen", "black-holed", "lagging"].includes(state);
  // The JWTs expire every five seconds. With a third of the calls lost, a login and a renewal would miss a lease's TTL now and then.
  const lastingAuth = keepsLosingCalls && drawnAuth === "JWT" ? "password" : drawnAuth;
  // grpc-proxy renews leases without the client's credentials.
  const auth = isGrpcProxy ? "no" : lastingAuth;
  const hasWriteIds = kind === "kvorum" && !isGrpcProxy;
  test(`${server} with ${auth} auth through ${topology}: ${role} ${state}`, { skip }, async (t) => {
    const reason = await findSkipReason(topology);
    if (reason !== false) return t.skip(reason);
    const scene = await Scene.start(t, auth, kind, 3, flags);
    const settled = scene.settle();
    if (state === "learner") await settled;
    const voters = [...scene.cluster.members];
    const leader = await scene.leaderOf(voters);
    const voter = voters.find((member) => (member === leader) === (role === "leader"))!;
    const victim = state === "learner" ? await scene.addLearner() : voter;
    await scene.useTopology(topology, victim);
    const [id, ctl] = [await scene.idOf(victim), scene.ctl(victim)];
    const run = (command: Command, prefix = "k/") => runCommand(command, scene, victim, prefix);
    const checkStreams = await openStreams(t, ctl, scene.connect(victim));
    const success = ["zero", "one", "two"].map((value, i) => putOp(`early/${i}`, value));
    await scene.admin.kv.txn({ success });

    await settled;
    let isHealthy = true;
    const writers = startWriters(t, scene, victim);
    const repeat = async (command: Command): Promise<void> => {
      while (isHealthy) {
        await run(command, "early/").catch(allowUnknownOutcome(!hasWriteIds));
      }
    };
    const running = early === undefined ? undefined : repeat(COMMANDS[early]!);
    // The subtest below reports the error.
    running?.catch(() => undefined);
    await Promise.all(writers.map((writer) => writer.waitForWrites(1))).finally(
      () => (isHealthy = false),
    );
    await STATES[state](scene, victim, id);
    if (running) await t.test(`${early} during the fault`, STREAM_LIMIT, () => running);
    await Promise.all(writers.map((writer) => writer.waitForWrites(1)));
    await t.test(
      hasWriteIds ? "no write fails" : "a write fails only with an unknown outcome",
      async () => {
        await Promise.all(writers.map((writer) => writer.stop()));
        const failures = writers.flatMap((writer) => writer.failures);
        const unexpected = failures.filter(
          ({ isOutcomeUnknown }) => hasWriteIds || !isOutcomeUnknown,
        );
        assert.equal(unexpected.length, 0, unexpected.map(({ text }) => text).join("\n"));
      },
    );

    await scene.leaderOf(voters.filter((member) => member !== victim));
    if (kind === "etcd" && (state === "cut off" || state === "removed")) {
      const hasNoLeader = async () =>
        (await scene.admin.maintenance.status(victim.endpoint)).leader === 0n;
      await waitFor(async () => !victim.running || hasNoLeader(), "etcd to notice");
    }
    // Each hedge of a new client can meet the failed member again, so about one call in a hundred times out.
    let timeoutsLeft = keepsLosingCalls ? 1 : 0;
    const tolerate = (isUnknownAllowed: boolean) => (error: unknown) => {
      if (isUnknownAllowed && reportsUnknownOutcome(error)) return;
      if (!TIMEOUT.test(String(error)) || timeoutsLeft-- <= 0) throw error;
      t.diagnostic(`one command has timed out: ${String(error)}`);
    };
    const onWriteError = tolerate(keepsLosingCalls && !hasWriteIds);
    // A change of the members has no write ID, and HAProxy may refuse a stream that it has given to a stopped member.
    const onChangeError = tolerate(keepsLosingCalls || topology === "one HAProxy");
    const onPutError =
      (...values: string[]) =>
      (error: unknown) => {
        onWriteError(error);
        return completePuts(scene, victim, values);
      };
    await run(put).catch(onPutError("one", "two"));
    for (const [name, command] of Object.entries(COMMANDS)) {
      await t.test(`${name} after the fault`, STREAM_LIMIT, () => run(command).catch(onWriteError));
    }
    // `backup/current-snapshots.ts` covers a list.
    if (topology !== "a list")
      await t.test("snapshot save", () => run(saveSnapshot).catch(tolerate(false)));
    // etcd adds no learner while one of three voters is down.
    if (kind !== "etcd")
      await t.test("member add and remove", () => run(addAndRemoveMember).catch(onChangeError));
    await t.test("open watches, keep-alives and locks", STREAM_LIMIT, () =>
      checkStreams(onPutError("one", "two", "three")),
    );
    await t.test("no write is lost or applied twice", async () => {
      for (const writer of writers) await writer.verify(scene.admin);
    });
    if (state === "removed") return;
    await t.test("member remove of that member", async () => {
      // grpc-proxy lists only itself as a member.
      const name = isGrpcProxy ? id.toString(16) : victim.name;
      await removeMember(ctl, name).catch(onChangeError);
    });
  });
}
