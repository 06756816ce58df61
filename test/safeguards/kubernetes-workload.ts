/** Updates and watches a ConfigMap through kube-apiserver, whose log shows what happens to its own watches. */
import { setTimeout as pause } from "node:timers/promises";
import { type Informer, KubeApiserver } from "../soak/kube-apiserver.ts";
import type { Failure } from "./failure.ts";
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
      const object = {
        metadata: { name: NAME, resourceVersion },
        data: { payload: String(updates) },
      };
      try {
        ({ resourceVersion } = (await this.#apiserver.store(object)).metadata);
        updates++;
      } catch (error) {
        const detail = `kube-apiserver: ${(error as Error).message.trim()}`;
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
