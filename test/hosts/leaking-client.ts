/** Leaks watchers on a member with little memory, so that the fault meets its restraint of that client. */
import assert from "node:assert/strict";
import { MEMORY_REFUSAL } from "@kvorum/proto";
import { waitFor } from "../harness/wait-for.ts";
import { NOISY_USER } from "./fault-cluster.ts";
import { LONG_WAIT } from "./network.ts";
import { NOISE_PREFIX } from "./noisy-client.ts";
import type { Action, Round } from "./round.ts";

const KEY = NOISE_PREFIX + "x".repeat(64 * 1024);
const BATCH = 20;

export async function leakWatchers({ cluster, random }: Round): Promise<Action> {
  const host = random.pick(cluster.hosts);
  cluster.extraFlags.set(host, ["--memory-limit=128MiB"]);
  await cluster.restart(host);
  const leaking = cluster.connect([host], NOISY_USER);
  const leak = (): Promise<string> =>
    leaking
      .watch({ key: KEY })
      .next()
      .then(() => "", String);
  const isRefused = async (): Promise<boolean> =>
    (await Promise.all(Array.from({ length: BATCH }, leak))).join().includes(MEMORY_REFUSAL);
  await waitFor(isRefused, "a refused watcher", LONG_WAIT);
  return {
    // The member may be down, and a watch waits for it.
    attempt: async () => void isRefused(),
    finish: async () => {
      try {
        await waitFor(isRefused, "a refused watcher", LONG_WAIT);
        const key = `${NOISE_PREFIX}beside-leak`;
        await cluster.retry(
          [host],
          async (other) => {
            const watch = other.watch({ key });
            await watch.next();
            await other.kv.put({ key });
            assert.ok((await watch.next()).value?.events.length);
          },
          NOISY_USER,
        );
      } finally {
        leaking.close();
      }
      cluster.extraFlags.delete(host);
      await cluster.restart(host);
    },
  };
}
