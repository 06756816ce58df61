/** The clients of the production cluster: register writers, lock holders, a resending writer, lagging watchers and slow readers. */
import {
  ChangesRequest,
  Compare,
  Compare_CompareTarget,
  CompactionRequest,
  DeleteRangeRequest,
  EtcdErrors,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  WatchCreateRequest,
} from "@kvorum/proto";
import { receiveEvents } from "../../../packages/server/src/testing/sim/receive-events.ts";
import { WaitQueue } from "../../../packages/server/src/api/concurrency/wait-queue.ts";
import { ALL_KEYS } from "../../../packages/server/src/testing/sim/reference-model.ts";
import { ResentWrites } from "./resent-writes.ts";
import { toText } from "./trace.ts";
import type { World } from "./world.ts";
import type { SimApi } from "../../../packages/server/src/testing/sim/sim-member.ts";

/** The prefix that operators roll back. It holds registers, data and the lock. */
export const APP_PREFIX = "/app/";
/** The only keys that are deleted and purged. */
export const DATA_PREFIX = "/app/data/";
export const REGISTERS: readonly string[] = ["/app/r1", "/app/r2", "/other/r3", "/other/r4"];

const LOCK_NAME = Buffer.from("/app/lock");
/** Longer than a run, so that no lock is lost to an expiry. */
const LEASE_TTL_SECONDS = 3_600;
const BULK_KEYS = 120;
const CALM_SLOWDOWN = 6;

export class Clients {
  /** While true, clients pause longer between requests, which saves CPU time. */
  isCalm = true;
  readonly #world: World;
  readonly #leases = new Set<bigint>();
  readonly #holders = new Map<bigint, { readonly sinceMs: number }>();
  #nextNumber = 1;

  constructor(world: World) {
    this.#world = world;
  }

  start(): void {
    for (const key of REGISTERS) {
      let known = "";
      this.#repeat(key.startsWith(APP_PREFIX) ? 800 : 150, async () => {
        known = await this.#advance(key, known);
      });
    }
    this.#repeat(300, () => this.#changeData());
    const resent = new ResentWrites(this.#world);
    this.#repeat(600, () => resent.step());
    this.#repeat(1_000, () => this.#readSlowly());
    if (this.#world.prng.chance(0.5)) this.#repeat(2_000, () => this.#changeManyKeys());
    for (let i = 0; i < 2; i++) this.#repeat(500, () => this.#holdLock());
    for (let i = 0; i < 3; i++) this.#repeat(200, () => this.#watchSlowly());
  }

  #repeat(pauseMsMax: number, step: () => Promise<unknown>): void {
    const loop = async (): Promise<void> => {
      for (;;) {
        await this.#world.sleepUpTo(pauseMsMax * (this.isCalm ? CALM_SLOWDOWN : 1));
        await step();
      }
    };
    this.#world.spawn(loop());
  }

  /** Replaces the value that the cluster last confirmed, and returns the one that it confirms now. */
  async #advance(name: string, known: string): Promise<string> {
    const world = this.#world;
    const key = Buffer.from(name);
    const value = world.trace.createValue(known);
    const { VALUE, VERSION } = Compare_CompareTarget;
    const condition =
      known === "" ? { target: VERSION, version: 0 } : { target: VALUE, value: Buffer.from(known) };
    const request = TxnRequest.create({
      compare: [Compare.create({ key, ...condition })],
      success: [
        RequestOp.create({ requestPut: PutRequest.create({ key, value: Buffer.from(value) }) }),
      ],
      failure: [RequestOp.create({ requestRange: RangeRequest.create({ key }) })],
    });
    const response = await world.request((api) => api.txn(request));
    if (response === undefined) return known;
    if (response.succeeded) {
      world.count("acknowledged write");
      return value;
    }
    const found = toText(response.responses[0]?.responseRange?.kvs[0]?.value ?? Buffer.of());
    if (world.trace.isLost(name, known, found, "client")) {
      world.fail(`the acknowledged write ${name}=${known} is lost: the key holds "${found}"`);
    }
    return found;
  }

  #changeData(): Promise<unknown> {
    const { prng } = this.#world;
    const key = Buffer.from(`${DATA_PREFIX}${prng.nextInt(6)}`);
    const value = Buffer.from(`data-${this.#nextNumber++}`);
    const roll = prng.nextInt(100);
    return this.#world.request<unknown>((api) => {
      if (roll < 75) return api.put(PutRequest.create({ key, value }));
      if (roll < 97) return api.deleteRange(DeleteRangeRequest.create({ key }));
      const revision = Math.max(1, api.currentRevision - prng.nextInt(200));
      return api.compact(CompactionRequest.create({ revision }));
    });
  }

  /** Lengthens the history, so that a watcher needs several reads to catch up. */
  #changeManyKeys(): Promise<unknown> {
    const success = Array.from({ length: BULK_KEYS }, (_, number) =>
      RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(`/bulk/${number}`) }) }),
    );
    const range = { key: Buffer.from("/bulk/"), rangeEnd: Buffer.from("/bulk0") };
    return this.#world.request((api) =>
      Promise.all([
        api.txn(TxnRequest.create({ success })),
        api.deleteRange(DeleteRangeRequest.create(range)),
      ]),
    );
  }

  /** Each attempt has its own lease, so that a late request of an earlier one cannot release the lock. */
  async #holdLock(): Promise<void> {
    const world = this.#world;
    const { leases = [] } = (await world.request((api) => api.leaseLeases())) ?? {};
    for (const { ID } of leases.filter((lease) => !this.#leases.has(lease.ID))) {
      await world.request((api) => api.leaseRevoke({ ID }));
    }
    const lease = BigInt(this.#nextNumber++);
    const sinceMs = world.time.nowMs;
    const canceled = new AbortController();
    this.#leases.add(lease);
    const held = await world.request(async (api) => {
      await api.leaseGrant(LeaseGrantRequest.create({ ID: lease, TTL: LEASE_TTL_SECONDS }));
      const queue = new WaitQueue(api, EtcdErrors.sessionExpired);
      return queue.acquire({ name: LOCK_NAME, lease }, canceled.signal);
    }, 5_000);
    canceled.abort();
    if (held === undefined) return void this.#leases.delete(lease);
    world.count("acquired lock");
    for (const [other, holder] of this.#holders) {
      if (world.trace.mayHaveReplacedLeases(Math.min(sinceMs, holder.sinceMs))) continue;
      world.fail(`the lock has two holders, with the leases ${other} and ${lease}`);
    }
    this.#holders.set(lease, { sinceMs });
    await world.sleepUpTo(3_000);
    this.#holders.delete(lease);
    world.spawn(this.#release(held.key, sinceMs).then(() => this.#leases.delete(lease)));
  }

  /** The lease lives on for a while, like that of a session that uses many locks. */
  async #release(key: Uint8Array, sinceMs: number): Promise<void> {
    const world = this.#world;
    if (!(await world.request((api) => api.deleteRange(DeleteRangeRequest.create({ key }))))) {
      return;
    }
    await world.sleepUpTo(6_000);
    const response = await world.request((api) => api.range(RangeRequest.create({ key })));
    if (response?.kvs.length !== 1 || world.trace.mayHaveReplacedLeases(sinceMs)) return;
    world.fail(`the released lock ${toText(key)} is back, without a holder`);
  }

  /** Starts at an old revision, and reads so slowly that the member keeps catching the watcher up from its store. */
  async #watchSlowly(): Promise<void> {
    const world = this.#world;
    const { prng, trace } = world;
    const events: { revision: number; key: string; value: string | undefined }[] = [];
    const readiness = world.pick([0.3, 1])!;
    const stream = await world.request((api) => {
      const receive = receiveEvents((received) => {
        for (const { kv, type } of received) {
          const value = type === 0 ? toText(kv!.value) : undefined;
          events.push({ revision: kv!.modRevision, key: toText(kv!.key), value });
        }
      });
      const opened = api.openWatchStream({
        send: (response, encoded) => {
          receive(response, encoded);
          // A long deletion ends after the hook that traces its entry.
          world.clock.defer(() => world.machines.forEach((machine) => machine.observe()));
          return prng.chance(readiness);
        },
      });
      const startRevision = Math.max(1, api.currentRevision - prng.nextInt(150));
      const request = { ...ALL_KEYS, startRevision, prevKv: prng.chance(0.5) };
      opened.create(WatchCreateRequest.create(request), () => {});
      return opened;
    });
    if (stream === undefined) return;
    for (let reads = prng.nextInt(4); reads >= 0; reads--) {
      await world.sleepUpTo(300);
      stream.resume();
    }
    stream.close();
    await world.clock.sleep(1);
    for (const [position, { revision, key, value }] of events.entries()) {
      const isOrdered = revision >= (events[position - 1]?.revision ?? 0);
      const isKnown = trace.statesAt(revision).some(({ values }) => values.get(key) === value);
      if (!isOrdered || !isKnown) {
        world.fail(`a watch delivers ${key}=${value} at revision ${revision}`);
      }
    }
  }

  #readSlowly(): Promise<unknown> {
    const world = this.#world;
    const open = async (api: SimApi): Promise<AsyncIterable<unknown>> => {
      const roll = world.prng.nextInt(3);
      if (roll === 0) return (await api.snapshot()).chunks;
      if (roll === 1) {
        return api.features.history.service.changes(ChangesRequest.create(ALL_KEYS), api.getCaller);
      }
      const revision = Math.max(1, api.currentRevision - world.prng.nextInt(50));
      return api.rangeStream(RangeRequest.create({ ...ALL_KEYS, revision }));
    };
    return world.request(async (api) => {
      for await (const _ of await open(api)) await world.sleepUpTo(700);
    }, 5_000);
  }
}
