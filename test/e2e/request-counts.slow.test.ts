/**
 * Keeps the fixed cost of a request from growing unnoticed. If a budget is exceeded, list the added calls with
 * `pnpm bench counts --against COMMIT --functions 30`. Raise a budget only for work that is worth its cost.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { countRequests, type Workload } from "../../bench/counts/count-requests.ts";
import { launcher } from "../harness/server-kind.ts";

/**
 * Sums over three members, with room for the order in which acknowledgments arrive. Event-loop turns and allocations
 * vary with the host and with Node.js, so they have no budget.
 */
const BUDGETS = [
  { request: "put", role: "leader", peerMessages: 6.5, syncs: 3.5, calls: 4600 },
  { request: "txn", role: "follower", peerMessages: 7.5, syncs: 3.5, calls: 5900 },
  { request: "get", role: "follower", peerMessages: 2.5, syncs: 0.5, calls: 1200 },
  { request: "renewal", role: "leader", peerMessages: 4.5, syncs: 0.5, calls: 1750 },
  { request: "put", role: "leader", peerMessages: 6.5, syncs: 3.5, calls: 5100, hasWriteId: true },
] as const;

const skip = process.platform !== "linux" && "needs /proc";

test("lone requests stay within their budgets", { skip, timeout: 240_000 }, async (t) => {
  const workloads = BUDGETS.map(
    ({ request, role, ...budget }): Workload => ({
      request,
      role,
      batch: 1,
      pauseMs: 15,
      withoutWriteIds: !("hasWriteId" in budget),
    }),
  );
  const results = await countRequests(launcher("kvorum"), workloads);
  for (const [index, budget] of BUDGETS.entries()) {
    const { counts } = results[index]!;
    t.diagnostic(`${budget.request}: ${JSON.stringify(counts)}`);
    for (const name of ["peerMessages", "syncs", "calls"] as const) {
      const message = `a ${budget.request} takes ${counts[name]} ${name}; its budget is ${budget[name]}`;
      assert.ok(counts[name] <= budget[name], message);
      // A count of zero would mean that the probe no longer sees the work.
      assert.ok(counts[name] > 0 || budget[name] < 1, message);
    }
  }
});
