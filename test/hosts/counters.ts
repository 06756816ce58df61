/** Writers whose client resends and hedges. Their writes may fail under the random faults, but are never applied twice. */
import type { Client } from "@kvorum/client";
import type { Random } from "../diff/random.ts";
import { libraryWrites } from "../harness/counter-writes.ts";
import { CountingWriter } from "../harness/counting-writer.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import type { Branch, Trace } from "./trace.ts";

const WRITERS = 3;

export class Counters {
  readonly #cluster: FaultCluster;
  readonly #trace: Trace;
  readonly #random: Random;
  /** Every writer so far, with the branch on which it started. A late copy could still change the keys of a stopped one. */
  readonly #writers = new Map<CountingWriter, Branch>();
  readonly #clients: Client[] = [];

  constructor(cluster: FaultCluster, trace: Trace, random: Random) {
    this.#cluster = cluster;
    this.#trace = trace;
    this.#random = random;
  }

  get acknowledged(): number {
    return [...this.#writers.keys()].reduce((sum, writer) => sum + writer.acknowledged, 0);
  }

  get unknown(): number {
    const failures = [...this.#writers.keys()].flatMap((writer) => writer.failures);
    return failures.filter(({ isOutcomeUnknown }) => isOutcomeUnknown).length;
  }

  start(): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const { endpoints, replica } = cluster;
    for (let i = 0; i < WRITERS; i++) {
      const hosts = random.chance(0.5) && replica ? [replica, ...endpoints] : endpoints;
      const client = cluster.connect(hosts, random.pick(["root", "app"]), {
        balancing: random.pick(["roundRobin", "pinned", "ordered"] as const),
        // Without a timeout, the resends of a write span a whole outage.
        commandTimeoutMs: random.pick([2000, 10_000, undefined]),
      });
      const prefix = `/app/counters/${this.#writers.size}/`;
      const writer = new CountingWriter(prefix, libraryWrites(client), random.pick([50, 200]));
      this.#clients.push(client);
      this.#writers.set(writer, this.#trace.current);
    }
  }

  /** Cancels the writes in flight. */
  async stop(): Promise<void> {
    const stopped = [...this.#writers.keys()].map((writer) => writer.stop());
    for (const client of this.#clients.splice(0)) client.close();
    await Promise.all(stopped);
  }

  /** Call it before a live restore. */
  excuseLosses(): void {
    for (const writer of this.#writers.keys()) writer.mayLoseWrites = true;
  }

  /** Verifies the keys of all writers on a healed cluster, and draws new writers. */
  async check(): Promise<void> {
    const running = [...this.#writers.keys()].slice(-WRITERS);
    await Promise.all(running.map((writer) => writer.waitForWrites(1)));
    await this.stop();
    await this.#cluster.withClient(this.#cluster.endpoints, async (client) => {
      const checks = [...this.#writers].map(([writer, branch]) => {
        writer.mayLoseWrites ||= branch !== this.#trace.current;
        return writer.verify(client);
      });
      await Promise.all(checks);
    });
    this.start();
  }
}
