/**
 * Gives members the heap and the reported limit of a container, on any Linux host. Nothing enforces that limit, so their
 * anonymous memory is sampled. `pnpm test vm memory` uses a real one.
 */
import assert from "node:assert/strict";
import type { Member } from "../harness/member.ts";
import { measureMemory } from "../soak/resources.ts";
import type { MemoryLimit } from "./fill-and-recover.ts";

const MIB = 1024 * 1024;
const SAMPLE_INTERVAL_MS = 50;

export interface EmulatedLimit extends MemoryLimit {
  /** Returns the most that a member has used since the last call or check. */
  takePeakBytes(): number;
}

export function emulateLimit(members: readonly Member[], limitMib: number): EmulatedLimit {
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
        peakBytes = Math.max(peakBytes, measureMemory(member));
      } catch {
        // The member is being restarted.
      }
    }
  }, SAMPLE_INTERVAL_MS).unref();
  const takePeakBytes = (): number => {
    const bytes = peakBytes;
    peakBytes = 0;
    return bytes;
  };
  return {
    takePeakBytes,
    kill: (member) => member.kill(),
    check: async () => {
      const bytes = takePeakBytes();
      const peak = `a peak of ${Math.round(bytes / MIB)} MiB`;
      assert.ok(bytes < limitMib * MIB, `${peak} exceeds the limit`);
      return peak;
    },
  };
}
