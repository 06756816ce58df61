/**
 * Runs the matrix's writers with this client and with those of earlier releases, side by side through one fault. This client
 * must apply no write twice, and must not fail more writes than an earlier one.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import * as currentLibrary from "@kvorum/client";
import { type CounterWrites, libraryWrites } from "../harness/counter-writes.ts";
import { CountingWriter } from "../harness/counting-writer.ts";
import type { Member } from "../harness/member.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { RELEASES } from "../upgrade/releases.ts";
import { type Situation, STATES } from "./matrix.ts";
import { type AuthKind, type Library, Scene } from "./scene.ts";
import { findSkipReason, type Topology } from "./topologies.ts";

const VERSIONS = ["0.6.0", "0.7.0"];
const BALANCINGS = ["ordered", "roundRobin"] as const;
/** A duplicate needs a write that is in flight at the moment of the fault. */
const WRITERS_PER_CLIENT = 4;
const WRITERS = BALANCINGS.length * WRITERS_PER_CLIENT;
/** Each of this client's writers completes this many writes once the others have a leader. */
const WRITES_AFTER_FAULT = 3;

/** A busy host must not decide the comparison. The matrix itself holds this client to five seconds. */
const TIMEOUT_MS = 15_000;

interface Tally {
  readonly writes: number;
  readonly errors: number;
  /** The acknowledged writes that took effect twice, and the failed ones that took effect against the client's word. */
  readonly duplicates: number;
}

/** Resolves to the libraries by version, or to the reason why one is unavailable. */
async function loadEarlierLibraries(): Promise<Map<string, Library> | string> {
  const libraries = new Map<string, Library>();
  for (const release of RELEASES.filter(({ version }) => VERSIONS.includes(version))) {
    const build = await releasedBuild(release);
    if (build.skip !== false) return build.skip;
    const { href } = pathToFileURL(join(build.dir, "packages/client/dist/index.js"));
    libraries.set(release.version, (await import(href)) as Library);
  }
  return libraries;
}

/** Only the library that has thrown an error can classify it. A writer also accepts kvorumctl's words for the result. */
function withOutcomes(writes: CounterWrites, { isOutcomeUnknown }: Library): CounterWrites {
  const rethrow = (cause: unknown): never => {
    throw isOutcomeUnknown(cause) ? new Error("the outcome is unknown", { cause }) : cause;
  };
  return {
    put: (operands) => writes.put(operands).catch(rethrow),
    txn: (operands) => writes.txn(operands).catch(rethrow),
    del: (operands) => writes.del(operands).catch(rethrow),
  };
}

function startWriters(
  t: TestContext,
  scene: Scene,
  first: Member,
  [name, library]: readonly [string, Library],
): CountingWriter[] {
  const writers = BALANCINGS.flatMap((balancing) => {
    const client = scene.connect(first, { balancing, commandTimeoutMs: TIMEOUT_MS }, library);
    const writes = withOutcomes(libraryWrites(client), library);
    return Array.from(
      { length: WRITERS_PER_CLIENT },
      (_, i) => new CountingWriter(`${name}/${balancing}/${i}/`, writes, 10),
    );
  });
  t.after(() => Promise.all(writers.map((writer) => writer.stop())));
  return writers;
}

async function count(scene: Scene, writers: readonly CountingWriter[]): Promise<Tally> {
  const tally = { writes: 0, errors: 0, duplicates: 0 };
  for (const writer of writers) {
    tally.writes += writer.acknowledged;
    tally.errors += writer.failures.length;
    await writer.verify(scene.admin).catch((error: unknown) => {
      if (!(error instanceof assert.AssertionError)) throw error;
      tally.duplicates += Math.max(1, writer.violations.length);
    });
  }
  return tally;
}

export function compareClients(
  [state, role]: Situation,
  drawnAuth: AuthKind,
  topology: Topology,
): void {
  // grpc-proxy drops write IDs, and the matrix runs it without auth.
  const hasWriteIds = topology !== "grpc-proxy per member";
  const auth = hasWriteIds ? drawnAuth : "no";
  test(`clients with ${auth} auth through ${topology}: ${role} ${state}`, async (t) => {
    const libraries = (await findSkipReason(topology)) || (await loadEarlierLibraries());
    if (typeof libraries === "string") return t.skip(libraries);
    const scene = await Scene.start(t, auth);
    if (state === "learner" || state === "removed") await scene.settle();
    const voters = [...scene.cluster.members];
    const leader = await scene.leaderOf(voters);
    const voter = voters.find((member) => (member === leader) === (role === "leader"))!;
    const victim = state === "learner" ? await scene.addLearner() : voter;
    await scene.useTopology(topology, victim);
    const id = await scene.idOf(victim);
    const own = startWriters(t, scene, victim, ["current", currentLibrary]);
    const earlier = new Map(
      [...libraries].map((entry) => [entry[0], startWriters(t, scene, victim, entry)]),
    );
    const all = [own, ...earlier.values()].flat();

    // An earlier client may never get past a learner.
    await Promise.all((state === "learner" ? own : all).map((writer) => writer.waitForWrites(3)));
    await STATES[state](scene, victim, id);
    await scene.leaderOf(voters.filter((member) => member !== victim));
    const recovery = Promise.all(own.map((writer) => writer.waitForWrites(WRITES_AFTER_FAULT)));
    // The counts explain a failure to recover, so they are reported first.
    await Promise.allSettled([recovery]);
    await Promise.all(all.map((writer) => writer.stop()));

    const tallies = new Map<string, Tally>();
    for (const [name, writers] of [["current", own] as const, ...earlier]) {
      const tally = await count(scene, writers);
      tallies.set(name, tally);
      const { writes, errors, duplicates } = tally;
      t.diagnostic(`${name}: ${writes} writes, ${errors} errors, ${duplicates} duplicates`);
      const [failure] = writers.flatMap((writer) => writer.failures);
      if (failure) t.diagnostic(failure.text.replaceAll(/\n +at .*/g, "").replaceAll(/\s+/g, " "));
    }
    await recovery;
    for (const writer of own) await writer.verify(scene.admin);
    const failures = own.flatMap((writer) => writer.failures.map(({ text }) => text));
    // Without an ID, chance decides which writers lose the write that is in flight.
    const margin = hasWriteIds ? 0 : WRITERS;
    for (const version of earlier.keys()) {
      const { errors } = tallies.get(version)!;
      const text = `${failures.length} errors, but ${errors} with ${version}, such as ${failures[0]}`;
      assert.ok(failures.length <= errors + margin, text);
    }
  });
}
