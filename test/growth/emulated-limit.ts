/**
 * Gives members the heap and the reported limit of a container, on any Linux host. Nothing enforces that limit, so their
 * anonymous memory is sampled. `pnpm test vm memory` uses a real one.
 */
import assert from "node:assert/strict";
import type { Member } from "../harness/member.ts";
import { measureResources } from "../soak/resources.ts";
import type { MemoryLimit } from "./fill-and-recover.ts";

const MIB = 1024 * 1024;
const SAMPLE_INTERVAL_MS = 50;

export function emulateLimit(members: readonly Member[], limitMib: number): MemoryLimit {
  for (const { env } of members) {
    env["NODE_OPTIONS"] = [
      `--max-old-space-size=${limitMib / 2}`,
      `--max-semi-space-size=${Math.ceil(limitMib / 256)}`,
      `--import=data:text/javascript,process.constrainedMemory=()=>${limitMib * MIB}`,
    ].join(" ");
  }
  let peakBytes = 0;
  setInterval(() => {
    for (const member of members) {
      try {
        peakBytes = Math.max(peakBytes, measureResources(member).memoryBytes);
      } catch {
        // The member is being restarted.
      }
    }
  }, SAMPLE_INTERVAL_MS).unref();
  return {
    kill: (member) => member.kill(),
    check: async () => {
      const peak = `a peak of ${Math.round(peakBytes / MIB)} MiB`;
      assert.ok(peakBytes < limitMib * MIB, `${peak} exceeds the limit`);
      peakBytes = 0;
      return peak;
    },
  };
}
