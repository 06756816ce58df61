/** The applications that run throughout: writers, lock contenders, lagging watches, long reads, and reads from the replica. */
import { setMaxListeners } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { allKeys, type Client, prefixRange, putOp, toText } from "@kvorum/client";
import { WatchCompactedError } from "@kvorum/client";
import { EtcdError, GrpcCode, WatchCreateRequest_FilterType } from "@kvorum/proto";
import { describePair, type Pairs } from "../backup/contents.ts";
import type { Random } from "../diff/random.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Applications } from "./applications.ts";
import { Counters } from "./counters.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import { LockContenders } from "./lock-contenders.ts";
import { LONG_WAIT } from "./network.ts";
import { LOG_PREFIX, REVISION_JUMP, type Trace, valueOf } from "./trace.ts";

/** The prefix that operators roll back. It holds the locks and keys that only the operator changes. */
export const DATA_PREFIX = "/app/data/";

export const BULK_PREFIX = "/app/bulk/";
const BULK_BATCHES = 20;
const BULK_BATCH_KEYS = 100;
const FILTERED_WATCHES = 10;
const WATCH_MS = 3000;

export interface State {
  readonly revision: number;
  readonly pairs: Pairs;
}

/** Reads all keys in one stream, and waits `pauseMs` after each chunk. */
export async function readState(client: Client, revision = 0, pauseMs = 0): Promise<State> {
  const pairs = new Map<string, string>();
  let latest = 0;
  const chunks = client.kv.rangeStream({ ...allKeys(), revision }, { timeoutMs: 30_000 });
  for await (const { header, kvs } of chunks) {
    latest ||= header?.revision ?? 0;
    for (const pair of kvs) pairs.set(toText(pair.key), describePair(pair));
    await pause(pauseMs);
  }
  return { revision: revision || latest, pairs };
}

interface Run {
  readonly clients: readonly Client[];
  readonly locks: LockContenders;
  readonly stopped: AbortController;
  readonly done: Promise<unknown>;
  readonly configuration: string;
}

export class Workload {
  readonly violations: string[] = [];
  /** How much was checked, for the summary. */
  readonly counts = { reads: 0, replicaReads: 0, watchEvents: 0, lockTurns: 0 };
  readonly counters: Counters;
  /** These keep running while the rest is stopped. */
  readonly applications: Applications;
  readonly #cluster: FaultCluster;
  readonly #trace: Trace;
  #run: Run | undefined;
  #runs = 0;
  /** The highest revision that a write of the current run has returned. A rescue, which may lower it, ends the run. */
  #acknowledgedRevision = 0;

  constructor(cluster: FaultCluster, trace: Trace, random: Random) {
    this.counters = new Counters(cluster, trace, random);
    this.applications = new Applications(cluster, trace, this.violations);
    this.#cluster = cluster;
    this.#trace = trace;
  }

  /** Writes enough data that a read or a watch of everything takes several steps. */
  async writeBulk(): Promise<void> {
    for (let batch = 0; batch < BULK_BATCHES; batch++) {
      const success = Array.from({ length: BULK_BATCH_KEYS }, (_, i) =>
        putOp(`${BULK_PREFIX}${batch}/${i}`, String(i).padEnd(1024, "-")),
      );
      await this.#cluster.retry(this.#cluster.endpoints, ({ kv }) => kv.txn({ success }));
    }
  }

  /** Starts the applications, or restarts them if their endpoints or certificates have changed. */
  async start(): Promise<void> {
    const { endpoints, replica } = this.#cluster;
    const { ca, cert } = this.#cluster.readTlsFiles();
    const urls = [replica, ...endpoints].map((host) => host?.clientUrl);
    const configuration = [ca, cert, ...urls].join();
    if (this.#run?.configuration === configuration) return;
    await this.stop();
    this.applications.updateEndpoints();
    const client = this.#cluster.connect(endpoints);
    const replicaClients = replica === undefined ? [] : [this.#cluster.connect([replica])];
    this.#acknowledgedRevision = 0;
    const stopped = new AbortController();
    const { signal } = stopped;
    setMaxListeners(0, signal);
    // The sessions of the previous run may hold its lock until they expire.
    const name = `${DATA_PREFIX}lock-${++this.#runs}`;
    const locks = new LockContenders(client, name, (text) => this.violations.push(text));
    const done = Promise.all([
      this.#repeat(signal, 50, () => this.#write(client)),
      this.#repeat(signal, 2000, () => this.#readSlowly(client)),
      this.#repeat(signal, 200, () => this.#watchFromStart(client, signal)),
      ...replicaClients.flatMap((local) => [
        this.#repeat(signal, 50, () => this.#readFromReplica(local)),
        this.#repeat(signal, 500, () => this.#write(local)),
        this.#repeat(signal, 200, () => this.#watchFromStart(local, signal)),
      ]),
      ...[1, 2, 3].map(() => this.#repeat(signal, 500, () => locks.contend(signal))),
    ]);
    this.counters.start();
    this.#run = { clients: [client, ...replicaClients], locks, stopped, done, configuration };
  }

  /** Once this resolves, the trace gets no more responses. */
  async stop(): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    run.stopped.abort();
    for (const client of run.clients) client.close();
    await Promise.all([run.done, this.counters.stop()]);
    this.counts.lockTurns += run.locks.turns;
  }

  /** Accepts lost locks until the next restart of the applications. */
  excuseLocks(): void {
    this.#run!.locks.isChecked = false;
  }

  async waitForWrites(count: number): Promise<void> {
    const target = this.#trace.acknowledged + count;
    await waitFor(() => this.#trace.acknowledged >= target, `${count} writes`, LONG_WAIT);
  }

  async waitForLockTurn(): Promise<void> {
    const { locks } = this.#run!;
    const { turns } = locks;
    await waitFor(() => locks.turns > turns, "a session to get the lock", LONG_WAIT);
  }

  /** Requests fail under faults. Only a report of corrupt data, or an error in this test, is a violation. */
  async #repeat(signal: AbortSignal, pauseMs: number, step: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      await step().catch((error: Error) => {
        const isExpected = error instanceof EtcdError && error.code !== GrpcCode.DataLoss;
        if (!isExpected && !signal.aborted) this.violations.push(error.stack ?? error.message);
      });
      await pause(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  async #write({ kv }: Client): Promise<void> {
    const key = this.#trace.send();
    const { header } = await kv.put({ key, value: valueOf(key) }, { timeoutMs: 3000 });
    this.#trace.acknowledge(key, header!.revision);
    this.#acknowledgedRevision = Math.max(this.#acknowledgedRevision, header!.revision);
  }

  async #readFromReplica({ kv }: Client): Promise<void> {
    const acknowledged = this.#acknowledgedRevision;
    const { revision } = (await kv.range({ key: "/" }, { timeoutMs: 3000 })).header!;
    if (revision < acknowledged) {
      this.violations.push(
        `the replica read revision ${revision} after ${acknowledged} was acknowledged`,
      );
    }
    this.counts.replicaReads++;
  }

  async #readSlowly(client: Client): Promise<void> {
    const { revision, pairs } = await readState(client, 0, 200);
    const problems = this.#trace.read(revision, pairs);
    this.violations.push(...problems.map((text) => `a read at revision ${revision}: ${text}`));
    this.counts.reads++;
  }

  /** Watches from the oldest revision that is not compacted, so that the members are mostly catching watches up. */
  async #watchFromStart(client: Client, stopped: AbortSignal): Promise<void> {
    const ended = new AbortController();
    const { signal } = ended;
    setMaxListeners(0, signal);
    const end = (): void => ended.abort();
    const timer = setTimeout(end, WATCH_MS);
    stopped.addEventListener("abort", end, { signal });
    const watchDeletions = async (startRevision: number): Promise<void> => {
      const filters = [WatchCreateRequest_FilterType.NOPUT];
      const watcher = client.watch({ ...prefixRange(BULK_PREFIX), startRevision, filters, signal });
      for await (const { kv } of watcher.events()) {
        this.violations.push(`a watch reported the deletion of ${toText(kv!.key)}`);
      }
    };
    const watchAll = async (startRevision: number): Promise<void> => {
      const filtered = Array.from({ length: FILTERED_WATCHES }, () =>
        watchDeletions(startRevision),
      );
      await Promise.all([this.#watchLog(client, startRevision, signal), ...filtered]);
    };
    try {
      await watchAll(1).catch((error: unknown) => {
        if (!(error instanceof WatchCompactedError)) throw error;
        return watchAll(error.compactRevision);
      });
    } finally {
      clearTimeout(timer);
      end();
    }
  }

  async #watchLog(client: Client, startRevision: number, signal: AbortSignal): Promise<void> {
    const seen = new Map<string, number>();
    let last = startRevision - 1;
    const report = (text: string) => this.violations.push(`a watch from ${startRevision} ${text}`);
    const watcher = client.watch({ ...prefixRange(LOG_PREFIX), startRevision, signal });
    for await (const { events } of watcher) {
      for (const { kv } of events) {
        const revision = kv!.modRevision;
        if (revision <= last || revision > last + REVISION_JUMP) {
          report(`got revision ${revision} after ${last}`);
        }
        seen.set(toText(kv!.key), (last = revision));
      }
      this.counts.watchEvents += events.length;
      await pause(100);
    }
    const missed = [...this.#trace.branchAt(last).writes].find(
      ([key, at]) => startRevision <= at && at <= last && seen.get(key) !== at,
    );
    if (missed !== undefined) report(`missed ${missed[0]} at revision ${missed[1]}`);
  }
}
