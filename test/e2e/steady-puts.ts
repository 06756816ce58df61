/** Issues sequential puts while a test changes the cluster. None of them may fail. */
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";

const PUT_TIMEOUT_MS = 5_000;
/** Paces the puts, because the members share the host with the test and need CPU time to start. */
const INTERVAL_MS = 10;

export class SteadyPuts {
  /** The keys of the acknowledged puts. */
  readonly acknowledged: string[] = [];
  readonly #client: Client;
  readonly #running: Promise<void>;
  #failure: Error | undefined;
  #isStopped = false;

  constructor(client: Client) {
    this.#client = client;
    this.#running = this.#run().catch((error: unknown) => {
      this.#failure = new Error(`a put failed: ${String(error)}`, { cause: error });
    });
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const key = `steady/${String(this.acknowledged.length).padStart(6, "0")}`;
      await this.#client.kv.put({ key, value: "x" }, { timeoutMs: PUT_TIMEOUT_MS });
      this.acknowledged.push(key);
      await pause(INTERVAL_MS);
    }
  }

  /** Waits for `count` more puts. Rejects if one has failed. */
  async waitForPuts(count: number): Promise<void> {
    const target = this.acknowledged.length + count;
    await waitFor(() => this.#failure !== undefined || this.acknowledged.length >= target, "puts");
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Stops the puts. Rejects if one has failed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    if (this.#failure !== undefined) throw this.#failure;
  }
}
