/** The bystanders: an application that writes, reads, watches and holds a lease, and an operator who checks on the member. */
import {
  Cluster,
  GrpcCode,
  KV,
  Lease,
  Maintenance,
  prefixEnd,
  Watch,
  WatchCreateRequest,
} from "@kvorum/proto";
import type { Prng } from "../../../base/lib/testing/prng.ts";
import { Violation } from "../commit-record.ts";
import { drawBytes, type Scenario } from "./scenario.ts";
import { RETRY_MS, type SimClient } from "./sim-client.ts";

export const APP_PREFIX = "app/";
export const APP_RANGE: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } = {
  key: Buffer.from(APP_PREFIX),
  rangeEnd: prefixEnd(APP_PREFIX),
};
const APP_KEYS = 3;
const READ_INTERVAL_MS = 500;
const CHECK_INTERVAL_MS = 250;
const COMMAND_INTERVAL_MS = 3_000;
const LEASE_TTL_SECONDS = 5;
/** The Go client reopens a keep-alive stream after this pause. */
const KEEP_ALIVE_RETRY_MS = 500;
const RESUMED_CODES: readonly number[] = [GrpcCode.Unavailable, GrpcCode.Internal];

export class Application {
  readonly #scenario: Scenario;
  readonly #prng: Prng;
  readonly #client: SimClient;
  /** The times of the acknowledged puts whose events have not arrived, by revision. */
  readonly #awaited = new Map<number, number>();
  readonly #received = new Set<number>();
  #acknowledgedRevision = 0;
  #watchedRevision = 0;
  /** The time of the oldest renewal without a response. */
  #renewalMs: number | undefined;

  constructor(scenario: Scenario, prng: Prng) {
    this.#scenario = scenario;
    this.#prng = prng;
    this.#client = scenario.connect("app");
  }

  start(): void {
    const scenario = this.#scenario;
    this.#watchedRevision = scenario.server.machine.api!.currentRevision;
    scenario.spawn(this.#watch());
    scenario.spawn(this.#holdLease());
    scenario.spawn(scenario.every(scenario.sizes.putIntervalMs, () => this.#put()));
    scenario.spawn(scenario.every(READ_INTERVAL_MS, () => this.#read()));
    scenario.spawn(scenario.every(CHECK_INTERVAL_MS, () => this.#checkStreams()));
    scenario.spawn(
      scenario.every(COMMAND_INTERVAL_MS, () =>
        this.#prng.chance(0.5)
          ? scenario.command(Maintenance.status, {})
          : scenario.command(Cluster.memberList, { linearizable: true }),
      ),
    );
  }

  async #put(): Promise<void> {
    const { check, clock, sizes, report } = this.#scenario;
    const key = Buffer.from(`${APP_PREFIX}${this.#prng.nextInt(APP_KEYS)}`);
    const put = this.#scenario.put(this.#client, [key], drawBytes(this.#prng, sizes.valueBytes));
    const revision = await check.checkCall("a put", put);
    report(revision === undefined ? "a put failed" : `put revision ${revision}`);
    if (revision === undefined) return;
    this.#acknowledgedRevision = Math.max(this.#acknowledgedRevision, revision);
    const isDue = !this.#received.has(revision);
    if (isDue) this.#awaited.set(revision, clock.monotonicMs());
  }

  async #read(): Promise<void> {
    const revisionMin = this.#acknowledgedRevision;
    const read = this.#client.call(KV.range, { ...APP_RANGE, keysOnly: true });
    const revision = (await this.#scenario.check.checkCall("a read", read))?.header?.revision;
    if (revision !== undefined && revision < revisionMin) {
      throw new Violation(`a read returned revision ${revision} after ${revisionMin}`);
    }
  }

  #checkStreams(): void {
    const { check } = this.#scenario;
    for (const sinceMs of this.#awaited.values()) check.checkWait("an event", sinceMs);
    if (this.#renewalMs !== undefined) check.checkWait("a renewal", this.#renewalMs);
  }

  async #watch(): Promise<never> {
    const { check, clock } = this.#scenario;
    for (let previousMs = clock.monotonicMs(); ; await clock.sleep(RETRY_MS)) {
      let compactRevision: number | undefined;
      const stream = await this.#client.open(Watch.watch, (response) => {
        for (const { kv } of response.events) this.#onEvent(kv!.modRevision);
        if (response.events.length > 0) previousMs = clock.monotonicMs();
        if (!response.canceled) return;
        // Any store may compact while its client cannot connect.
        if (response.compactRevision === 0 || !check.hadOutageSince(previousMs)) {
          throw new Violation(`a watcher was canceled: ${response.cancelReason || "compacted"}`);
        }
        compactRevision = response.compactRevision;
        while (this.#watchedRevision < compactRevision - 1)
          this.#onEvent(this.#watchedRevision + 1);
        watch();
      });
      const watch = (): void => {
        const startRevision = this.#watchedRevision + 1;
        stream.send({ createRequest: WatchCreateRequest.create({ ...APP_RANGE, startRevision }) });
      };
      watch();
      const error = await stream.ended;
      if (
        !RESUMED_CODES.includes(error?.code ?? GrpcCode.OK) &&
        !check.hadOutageSince(previousMs)
      ) {
        throw new Violation(`a watch ended: ${error?.message ?? "OK"}`);
      }
    }
  }

  #onEvent(revision: number): void {
    if (revision <= this.#watchedRevision) {
      throw new Violation(`an event of revision ${revision} followed ${this.#watchedRevision}`);
    }
    this.#watchedRevision = revision;
    this.#received.add(revision);
    const sinceMs = this.#awaited.get(revision);
    if (sinceMs !== undefined) this.#scenario.check.checkWait("an event", sinceMs);
    this.#awaited.delete(revision);
  }

  async #holdLease(): Promise<void> {
    const { check, clock } = this.#scenario;
    const grant = this.#client.call(Lease.leaseGrant, { TTL: LEASE_TTL_SECONDS });
    const lease = await check.checkCall("a lease grant", grant);
    if (lease === undefined) return;
    let renewedMs = clock.monotonicMs();
    for (; ; await clock.sleep(KEEP_ALIVE_RETRY_MS)) {
      const stream = await this.#client.open(Lease.leaseKeepAlive, ({ TTL }) => {
        if (TTL > 0) renewedMs = clock.monotonicMs();
        else if (!check.hadOutageSince(renewedMs)) throw new Violation("a renewed lease expired");
        if (this.#renewalMs !== undefined) check.checkWait("a renewal", this.#renewalMs);
        this.#renewalMs = undefined;
      });
      const ended = stream.ended.then(() => true);
      do {
        this.#renewalMs ??= clock.monotonicMs();
        stream.send({ ID: lease.ID });
      } while ((await Promise.race([ended, clock.sleep((1000 * LEASE_TTL_SECONDS) / 3)])) !== true);
    }
  }
}
