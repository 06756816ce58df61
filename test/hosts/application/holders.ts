/** Contends for a lock, a leadership and a latch, writes under their fences, and reports when it holds them. */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  CallError,
  EtcdError,
  EtcdErrors,
  type Fence,
  getOp,
  LeaderLatch,
  putOp,
  toText,
} from "@kvorum/client";
import { type Context, ignoreRequestError } from "./context.ts";
import { count, PREFIX, report, TTL_SECONDS } from "./messages.ts";

const WRITE_INTERVAL_MS = 1500;

export class Holders {
  readonly #context: Context;
  readonly #samplers = new Set<() => void>();

  constructor(context: Context) {
    const { client, signal } = (this.#context = context);
    const options = { ttlSeconds: TTL_SECONDS, signal };
    // A recipe waits through an outage only once it has had a session.
    const excuseFirstGrant = (error: unknown): void => {
      if (!(error instanceof CallError && error.method.endsWith("/LeaseGrant"))) throw error;
      context.requireOutage(`no session was created (${error.message})`);
    };
    context.repeat(200, () => this.sample());
    context.repeat(0, async () => {
      try {
        await client.withLock(
          `${PREFIX}lock`,
          (lost, fence) => this.#hold("lock", lost, fence, 1),
          options,
        );
      } catch (error) {
        if (!(error instanceof EtcdError && error.is(EtcdErrors.sessionExpired)))
          excuseFirstGrant(error);
      }
    });
    context.repeat(0, async () => {
      let hasLed = false;
      try {
        await client.withLeadership(
          `${PREFIX}leadership`,
          (lost, _, fence) => {
            hasLed = true;
            return this.#hold("leadership", lost, fence, 2);
          },
          { ...options, requeue: true },
        );
      } catch (error) {
        if (hasLed) throw error;
        excuseFirstGrant(error);
      }
    });
    const latch = new LeaderLatch(client, `${PREFIX}latch`, { ttlSeconds: TTL_SECONDS });
    context.repeat(0, async () => {
      const lost = await latch.lead({ signal });
      const { fence } = latch;
      if (fence !== undefined) await this.#hold("latch", lost, fence, Infinity);
    });
  }

  sample(): void {
    for (const sample of this.#samplers) sample();
  }

  async #hold(resource: string, lost: AbortSignal, fence: Fence, writes: number): Promise<void> {
    const context = this.#context;
    const holder = `${context.settings.name}/${randomUUID()}`;
    const sample = (): void => {
      // The time precedes the check, so a pause between the two cannot extend the hold.
      const at = Number(process.hrtime.bigint()) / 1e6;
      if (!lost.aborted)
        report({ type: "hold", hold: { resource, holder, token: fence.token, at } });
    };
    sample();
    this.#samplers.add(sample);
    for (let i = 0; i < writes && !lost.aborted && !context.signal.aborted; i++) {
      await this.#write(resource, fence).catch(ignoreRequestError);
    }
    sample();
    this.#samplers.delete(sample);
    if (!lost.aborted) return;
    count("losses");
    context.requireOutage(`the ${resource} was lost`);
  }

  /** The stored token goes back with a restore, so no accepted write ever lowers it. */
  async #write(resource: string, { token, isOwner }: Fence): Promise<void> {
    const key = `${PREFIX}tokens/${resource}`;
    const conditions = isOwner();
    // No check follows the pause, so only the cluster can reject a former holder's write.
    await pause(WRITE_INTERVAL_MS);
    const { succeeded, responses } = await this.#context.client
      .txn()
      .if(conditions)
      .success(getOp(key), putOp(key, String(token)))
      .commit();
    if (!succeeded) return;
    count("fenced writes");
    const previous = Number(toText(responses[0]!.responseRange!.kvs[0]?.value));
    if (previous <= token) return;
    report({
      type: "violation",
      text: `the ${resource}'s fence accepted token ${token} after ${previous}`,
    });
  }
}
