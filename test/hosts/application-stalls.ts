/** Faults that block the event loop of an application, and leave the cluster healthy. */
import { setTimeout as pause } from "node:timers/promises";
import { SHORT_STALL_MS, TTL_SECONDS } from "./application/messages.ts";
import type { Fault, Inject } from "./fault-kinds.ts";

const TTL_MS = TTL_SECONDS * 1000;
const GAP_MS = 1000;

function healAfter(stalls: Promise<void>): Fault {
  // The error surfaces in `heal`.
  stalls.catch(() => undefined);
  return { heal: () => stalls };
}

export const APPLICATION_STALLS: Readonly<Record<string, Inject>> = {
  "short-stalls": ({ workload }) => {
    const stallRepeatedly = async (): Promise<void> => {
      for (let ms = 0; ms < 2 * TTL_MS; ms += SHORT_STALL_MS + GAP_MS) {
        await workload.applications.stallAll(SHORT_STALL_MS);
        await pause(GAP_MS);
      }
    };
    return healAfter(stallRepeatedly());
  },
  "long-stall": ({ workload }) => healAfter(workload.applications.stallLeader(TTL_MS + 5000)),
};
