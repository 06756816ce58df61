/** Checks key history against a recorded trace. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import { bytesToKey } from "../../base/lib/bytes.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import type { RaftRequest } from "../../store/state/raft-request.ts";
import { changesOf, stateAt } from "../../store/history/testing/history-queries.ts";
import { Replica } from "../../store/state/testing/replica.ts";
import { caseCount } from "../../testing/cases.ts";

const KEYS = 40;
/** Each seed takes one second of CPU time. */
const seeds = process.env["SEEDS"]?.split(",").map(Number) ?? [1, 2].slice(0, caseCount(1, 2));

interface Step {
  readonly timeMs: number;
  readonly user: string;
  /** One item per changed key, in key order: `key=value@version`, or `key` for a deletion. */
  readonly changes: readonly string[];
  readonly previous: readonly (string | undefined)[];
  readonly state: ReadonlyMap<string, string>;
}

/** A log of random requests, with the changes made by each revision. */
class Trace {
  readonly log: RaftRequest[] = [];
  readonly steps = new Map<number, Step>();
  readonly #random: Prng;
  revision = 1;
  compacted = 0;
  nowMs = 1_800_000_000_000;
  #timeMs = 0;
  #state = new Map<string, { text: string; version: number }>();

  constructor(random: Prng) {
    this.#random = random;
  }

  addRandomRequest(): void {
    const random = this.#random;
    this.nowMs += random.nextInt(2000);
    const choice = random.nextInt(20);
    if (choice === 0 && this.revision > this.compacted + 1) this.#compact();
    else if (choice < 4) this.#delete(random.nextInt(KEYS), 1 + random.nextInt(8));
    else if (choice < 6) this.#txn();
    else this.#put([random.nextInt(KEYS)]);
  }

  #compact(): void {
    this.compacted += 1 + this.#random.nextInt(this.revision - this.compacted);
    const message = CompactionRequest.create({ revision: this.compacted });
    this.#add({ kind: "compaction", message });
  }

  #put(keys: readonly number[]): void {
    const puts = keys.map((key) => {
      const value = "v".repeat(this.#random.nextInt(300)) + this.revision;
      return PutRequest.create({ key: keyName(key), value: Buffer.from(value) });
    });
    const [put] = puts;
    const success = puts.map((requestPut) => RequestOp.create({ requestPut }));
    const user =
      puts.length === 1
        ? this.#add({ kind: "put", message: put! })
        : this.#add({ kind: "txn", message: TxnRequest.create({ success }) });
    this.#record(
      user,
      puts.map(({ key, value }) => [bytesToKey(key), bytesToKey(value)]),
    );
  }

  #txn(): void {
    const first = this.#random.nextInt(KEYS - 5);
    this.#put([first, first + 2, first + 4]);
  }

  #delete(first: number, count: number): void {
    const [key, rangeEnd] = [keyName(first), keyName(first + count)];
    const message = DeleteRangeRequest.create({ key, rangeEnd });
    const user = this.#add({ kind: "deleteRange", message });
    const deleted = [...this.#state.keys()]
      .filter((k) => k >= bytesToKey(key) && k < bytesToKey(rangeEnd))
      .sort();
    if (deleted.length > 0) {
      this.#record(
        user,
        deleted.map((item) => [item, undefined]),
      );
    }
  }

  #add(request: Pick<RaftRequest, "kind" | "message">): string {
    // Simulate clock skew between members.
    const timeMs = this.nowMs - this.#random.nextInt(3000);
    const user = `user-${this.#random.nextInt(3)}`;
    const caller = {
      kind: "client",
      user,
      authRevision: 1,
      client: { address: "10.0.0.7", name: "" },
    };
    this.log.push({ ...request, caller, timeMs } as RaftRequest);
    return user;
  }

  #record(user: string, changes: readonly (readonly [string, string | undefined])[]): void {
    this.revision++;
    this.#timeMs = Math.max(this.#timeMs, this.log.at(-1)!.timeMs!);
    const previous = changes.map(([key]) => this.#state.get(key)?.text);
    for (const [key, value] of changes) {
      const version = (this.#state.get(key)?.version ?? 0) + 1;
      if (value === undefined) this.#state.delete(key);
      else this.#state.set(key, { text: `${key}=${value}@${version}`, version });
    }
    this.steps.set(this.revision, {
      timeMs: this.#timeMs,
      user,
      changes: changes.map(([key]) => this.#state.get(key)?.text ?? key),
      previous,
      state: new Map([...this.#state].map(([key, { text }]) => [key, text])),
    });
  }
}

function keyName(key: number): Uint8Array {
  return Buffer.from(`k${String(key).padStart(3, "0")}`);
}

function expectedChanges(trace: Trace, from: number, to: number): string[] {
  return [...trace.steps]
    .filter(([revision]) => revision >= from && revision <= to)
    .flatMap(([revision, { changes, previous, user, timeMs }]) =>
      changes.map((change, i) => [revision, change, previous[i], user, timeMs].join(" ")),
    );
}

async function assertMatchesTrace(trace: Trace, replica: Replica, random: Prng): Promise<void> {
  const revision = 1 + random.nextInt(trace.revision);
  const expected = [...(trace.steps.get(revision)?.state.values() ?? [])].sort();
  const { found: state } = await stateAt(replica, revision);
  assert.deepEqual(state, expected, `state at ${revision}`);
  const limit = 1 + random.nextInt(10);
  assert.deepEqual(await stateAt(replica, revision, limit), {
    found: expected.slice(0, limit),
    count: expected.length,
    hasMore: expected.length > limit,
  });

  const to = revision + random.nextInt(100);
  const changes = expectedChanges(trace, revision, to);
  assert.deepEqual(await changesOf(replica, { from: revision, to }), changes);
  const newest = await changesOf(replica, { from: revision, to, newestFirst: true, limit });
  assert.deepEqual(newest, changes.toReversed().slice(0, limit));

  const timeMs = trace.nowMs - random.nextInt(trace.nowMs - 1_799_999_999_000);
  const known = [...trace.steps].findLast(([, step]) => step.timeMs <= timeMs);
  const found = await replica.history.revisionAt(timeMs);
  assert.equal(found.revision, known?.[0] ?? 1, `revision at ${timeMs}`);
}

for (const seed of seeds) {
  test(`history matches the recorded trace on every member, across compactions and crashes (seed ${seed})`, async () => {
    const random = new Prng(seed);
    const trace = new Trace(random);
    const replicas = [
      await Replica.open({ wallMs: () => trace.nowMs }),
      await Replica.open({ wallMs: () => trace.nowMs + 5 }),
    ];
    for (let round = 0; round < 40; round++) {
      for (let i = random.nextInt(30); i >= 0; i--) trace.addRandomRequest();
      for (const replica of replicas) {
        const roll = random.nextInt(12);
        await replica.catchUp(trace.log);
        if (roll < 3) await replica.state.checkpoint();
        if (roll === 4) await replica.restart();
        if (roll === 5) await replica.crash(random);
        if (roll === 6) await replica.crash(random, "random");
        await replica.catchUp(trace.log);
        if (roll > 9) await replica.tick();
        if (roll > 6) await assertMatchesTrace(trace, replica, random);
      }
    }
    for (const replica of replicas) {
      for (let i = 0; i < 10; i++) await assertMatchesTrace(trace, replica, random);
      assert.deepEqual(await changesOf(replica, {}), expectedChanges(trace, 0, Infinity));
      assert.deepEqual(replica.errors, []);
      await replica.close();
    }
  });
}
