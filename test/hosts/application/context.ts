/** The client of an application process, its background tasks, and its evidence that the cluster is available. */
import { setMaxListeners } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { type Client, createClient, EtcdError, passwordToken } from "@kvorum/client";
import { PREFIX, report, type Settings, SHORT_STALL_MS, TTL_SECONDS } from "./messages.ts";

const HEARTBEAT_MS = 700;
const HEARTBEAT_GAP_MS_MAX = SHORT_STALL_MS + 1500;
/** An outage cannot explain a lost lease or a stale cache this long after its end. */
const RECOVERY_MS = TTL_SECONDS * 1000 + 5000;

/** Plain requests fail under faults. */
export function ignoreRequestError(error: unknown): undefined {
  if (!(error instanceof EtcdError)) throw error;
}

export class Context {
  readonly settings: Settings;
  readonly client: Client;
  readonly #stopped = new AbortController();
  readonly signal = this.#stopped.signal;
  readonly #tasks: Promise<unknown>[] = [];
  #heartbeatAt = -Infinity;
  #availableSince = Infinity;

  constructor(settings: Settings) {
    const { name, endpoints, tls, login } = (this.settings = settings);
    setMaxListeners(0, this.signal);
    this.client = createClient({
      endpoints,
      tls,
      commandTimeoutMs: 10_000,
      authToken: login && ((self, endpoint) => passwordToken(self, login, 10_000, endpoint)),
    });
    this.repeat(HEARTBEAT_MS, () =>
      this.#sendHeartbeat(`${PREFIX}heartbeat/${name}`).catch(ignoreRequestError),
    );
  }

  /** Repeats `step` until `stop`. An error ends the process. */
  repeat(pauseMs: number, step: () => unknown): void {
    const { signal } = this;
    const loop = async (): Promise<void> => {
      try {
        for (;;) {
          await step();
          await pause(pauseMs, undefined, { signal });
        }
      } catch (error) {
        if (!signal.aborted) throw error;
      }
    };
    this.#tasks.push(loop());
  }

  /** Reports an event that only an outage or a long stall can cause, unless there has been one. */
  requireOutage(event: string): void {
    const availableMs = Math.round(this.#heartbeatAt - this.#availableSince);
    if (this.signal.aborted || this.#isHeartbeatLate || availableMs < RECOVERY_MS) return;
    report({
      type: "anomaly",
      text: `${event}, although writes have succeeded for ${availableMs} ms`,
    });
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await Promise.all(this.#tasks);
    this.client.close();
  }

  get #isHeartbeatLate(): boolean {
    return performance.now() - this.#heartbeatAt > HEARTBEAT_GAP_MS_MAX;
  }

  async #sendHeartbeat(key: string): Promise<void> {
    await this.client.kv.put({ key, value: String(performance.now()) });
    if (this.#isHeartbeatLate) this.#availableSince = performance.now();
    this.#heartbeatAt = performance.now();
  }
}
