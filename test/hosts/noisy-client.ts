/** An authorized application that loops over expensive requests and floods one member with small ones. */
import { setTimeout as pause } from "node:timers/promises";
import { type Client, prefixRange, putOp } from "@kvorum/client";
import {
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RequestOp,
} from "@kvorum/proto";
import { type FaultCluster, NOISY_USER } from "./fault-cluster.ts";
import type { Host } from "./network.ts";
import { BULK_PREFIX } from "./workload.ts";

export const NOISE_PREFIX = "/app/noise/";
const RANGES = 64;
const FLOOD_CLIENTS = 30;
/** Keeps the flood from filling the members' small disks. */
const FLOOD_PAUSE_MS = 50;

const bulk = prefixRange(BULK_PREFIX);
const SORTED = RequestOp.create({
  requestRange: RangeRequest.create({
    ...bulk,
    sortTarget: RangeRequest_SortTarget.VALUE,
    sortOrder: RangeRequest_SortOrder.DESCEND,
    limit: 1,
  }),
});
const EXISTS = Compare.create({
  ...bulk,
  target: Compare_CompareTarget.VERSION,
  result: Compare_CompareResult.GREATER,
  version: 0,
});

function expensiveRequests({ kv }: Client): (() => Promise<unknown>)[] {
  const ranges = Array<RequestOp>(RANGES).fill(SORTED);
  const put = putOp(`${NOISE_PREFIX}txn`, "");
  return [
    () => kv.txn({ success: ranges }),
    () => kv.txn({ success: [...ranges, put] }),
    () => kv.txn({ compare: Array<Compare>(RANGES).fill(EXISTS), success: [put] }),
    () => kv.deleteRange({ ...prefixRange(NOISE_PREFIX), prevKv: true }),
  ];
}

/** Returns a function that stops the client. Its requests may fail, because faults and limits are aimed at it too. */
export function startNoise(cluster: FaultCluster, host: Host): () => Promise<void> {
  const client = cluster.connect([host], NOISY_USER);
  let isRunning = true;
  const repeat = async (send: () => Promise<unknown>): Promise<void> => {
    while (isRunning) await Promise.all([send().catch(() => undefined), pause(FLOOD_PAUSE_MS)]);
  };
  // The last release does not withstand the expensive requests.
  const expensive = cluster.hosts.every(({ isCurrent }) => isCurrent)
    ? expensiveRequests(client)
    : [];
  const flood = Array.from(
    { length: FLOOD_CLIENTS },
    (_, i) => () => client.kv.put({ key: NOISE_PREFIX + i, value: "" }),
  );
  const done = Promise.all([...expensive, ...flood].map(repeat));
  return async () => {
    isRunning = false;
    client.close();
    await done;
  };
}
