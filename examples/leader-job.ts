/** Elects one instance to publish the number of orders every second. A former leader cannot overwrite the report. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, type Fence, isTransient, prefixRange, putOp } from "@kvorum/client";
import { instance, run, ttlSeconds } from "./setup.ts";

async function publishReport(client: Client, fence: Fence, signal: AbortSignal): Promise<void> {
  try {
    const { count } = await client.kv.range(
      { ...prefixRange("orders/"), countOnly: true },
      { signal },
    );
    const report = JSON.stringify({ orders: count, by: instance, token: fence.token });
    // The process may stall here until another one leads, so the cluster checks the leadership as part of the write.
    const { succeeded } = await client
      .txn()
      .if(fence.isOwner())
      .success(putOp("job/report", report))
      .commit({ signal });
    console.log(`report: ${succeeded ? "published" : "rejected"}`);
  } catch (error) {
    // A leader can keep its lease through an outage or a restore that fails a request. The next report replaces this one.
    if (!isTransient(error, "overloaded", "misconfigured")) throw error;
    console.log("report: unconfirmed");
  }
}

await run((client, shutdown) =>
  client.withLeadership(
    "job/leader",
    async (lost, _election, fence) => {
      console.log("leader: true");
      lost.addEventListener("abort", () => console.log("leader: false"));
      const signal = AbortSignal.any([lost, shutdown]);
      while (!signal.aborted) {
        await publishReport(client, fence, signal);
        await sleep(1000, undefined, { signal });
      }
    },
    // With `requeue`, an instance that loses the leadership campaigns again.
    { value: instance, ttlSeconds, requeue: true, signal: shutdown },
  ),
);
