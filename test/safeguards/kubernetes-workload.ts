/** Updates and watches a ConfigMap through kube-apiserver, whose log shows what happens to its own watches. */
import { setTimeout as pause } from "node:timers/promises";
import { type Informer, KubeApiserver } from "../soak/kube-apiserver.ts";
import type { Failure } from "./failure.ts";
import type { Availability } from "./states/availability.ts";
import type { Testbed } from "./testbed.ts";

const NAME = "counter";
const WRITE_INTERVAL_MS = 200;
/** kube-apiserver has about 60 watches, so losing each once stays well below this. */
const ERRORS_PER_SECOND_MAX = 200;
const ENDED_WATCH = /watch chan error: (.*)/;
const RETRIED_CALL = "retrying of unary invoker failed";
/** kube-apiserver passes on only the text of an error. */
const UNAVAILABLE =
  /Unavailable|timed out|timeout|deadline exceeded|no leader|leader changed|server stopped/i;

export class KubernetesWorkload {
  readonly #apiserver: KubeApiserver;
  readonly #intervalMs: number;
  readonly #record: (failure: Failure) => void;
  #informer: Informer | undefined;
  #isStopped = false;
  #second = { startMs: 0, errors: 0 };
  #seen = { calls: 0, errors: [] as string[], silenceMs: 0 };
  /** The acknowledged updates that the watch has not delivered, from the oldest on. */
  #undelivered: { payload: number; atMs: number }[] = [];

  constructor(bed: Testbed, record: (failure: Failure) => void) {
    this.#apiserver = new KubeApiserver(bed);
    this.#apiserver.onLogLine = (line) => this.#inspect(line);
    this.#intervalMs = WRITE_INTERVAL_MS * bed.slowdown;
    this.#record = record;
  }

  /** The number of updates that have come back through the watch cache. */
  get progress(): number {
    return Number(this.#informer?.payloads[NAME] ?? 0);
  }

  /**
   * Returns what the client of kube-apiserver has seen since the last call. It sends one update at a time, so its watch counts
   * as silent only while an acknowledged update is missing.
   */
  takeAvailability(): Availability {
    const seen = this.#seen;
    this.#seen = { calls: 0, errors: [], silenceMs: 0 };
    return { client: "kube-apiserver", ...seen };
  }

  async start(program: string): Promise<void> {
    await this.#apiserver.start(program);
    this.#informer = this.#apiserver.inform();
    void this.#write(this.#informer);
  }

  stop(): void {
    this.#isStopped = true;
    this.#apiserver.stop();
  }

  async #write(informer: Informer): Promise<void> {
    let resourceVersion: string | undefined;
    for (let updates = 0, lists = 1; !this.#isStopped; await pause(this.#intervalMs)) {
      this.#measureSilence();
      this.#seen.calls++;
      const object = {
        metadata: { name: NAME, resourceVersion },
        data: { payload: String(updates) },
      };
      try {
        ({ resourceVersion } = (await this.#apiserver.store(object)).metadata);
        this.#undelivered.push({ payload: updates++, atMs: performance.now() });
      } catch (error) {
        const message = (error as Error).message.trim();
        this.#seen.errors.push(message);
        const detail = `kube-apiserver: ${message}`;
        this.#record({
          kind: UNAVAILABLE.test(detail) ? "unavailable" : "rejected request",
          detail,
        });
      }
      for (; lists < informer.lists; lists++) {
        this.#record({
          kind: "ended watch",
          detail: "a client of kube-apiserver has listed again",
        });
      }
    }
  }

  #measureSilence(): void {
    this.#undelivered = this.#undelivered.filter(({ payload }) => payload > this.progress);
    const [oldest] = this.#undelivered;
    if (oldest === undefined) return;
    this.#seen.silenceMs = Math.max(this.#seen.silenceMs, performance.now() - oldest.atMs);
  }

  #inspect(line: string): void {
    const error = ENDED_WATCH.exec(line)?.[1];
    if (error !== undefined)
      this.#record({ kind: "ended watch", detail: `kube-apiserver: ${error}` });
    else if (!line.includes(RETRIED_CALL)) return;
    const now = performance.now();
    if (now - this.#second.startMs > 1000) this.#second = { startMs: now, errors: 0 };
    if (++this.#second.errors === ERRORS_PER_SECOND_MAX) {
      this.#record({ kind: "retry loop", detail: "kube-apiserver" });
    }
  }
}
