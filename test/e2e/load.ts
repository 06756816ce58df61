/** A background write load that runs while a test changes the cluster. */
import { setTimeout as pause } from "node:timers/promises";
import { Etcd3 } from "etcd3";
import type { Cluster } from "../harness/cluster.ts";
import { waitForMore } from "../harness/wait-for.ts";

const BACKOFF_MS = 20;

export class Load {
  /** The keys of acknowledged puts. `load/<n>` has the value `valueOf(n)`. */
  readonly acknowledged: string[] = [];
  readonly #client: Etcd3;
  readonly #valueOf: (n: number) => string;
  #stopped = false;
  readonly #running: Promise<void>[];

  constructor(cluster: Cluster, writers: number, valueOf: (n: number) => string = String) {
    this.#valueOf = valueOf;
    this.#client = new Etcd3({
      hosts: cluster.members.filter((member) => member.running).map((member) => member.clientUrl),
      defaultCallOptions: (context) => (context.isStream ? {} : { deadline: Date.now() + 3_000 }),
    });
    this.#running = Array.from({ length: writers }, (_, index) => this.#write(index, writers));
  }

  async #write(first: number, step: number): Promise<void> {
    for (let n = first; !this.#stopped; n += step) {
      const key = `load/${String(n).padStart(8, "0")}`;
      try {
        await this.#client.put(key).value(this.#valueOf(n));
        this.acknowledged.push(key);
      } catch {
        await pause(BACKOFF_MS); // The outcome is unknown, so move on to the next key.
      }
    }
  }

  /** Waits for `count` more acknowledged puts. */
  waitForPuts(count: number, reason: string): Promise<void> {
    return waitForMore(() => this.acknowledged.length, count, `puts ${reason}`);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#running);
    this.#client.close();
  }
}
