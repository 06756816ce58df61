/** Measures a member's resource usage independently of its own metrics. Requires Linux's /proc. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "../harness/member.ts";

export interface Resources {
  readonly memoryBytes: number;
  readonly descriptors: number;
}

/** Returns the total size of the live store's files, or 0 while the store is being replaced. */
export function storeBytes({ dataDir }: Member): number {
  const store = join(dataDir, "member", readFileSync(join(dataDir, "member/STORE"), "utf8").trim());
  const sizeOf = (name: string): number =>
    statSync(join(store, name), { throwIfNoEntry: false })?.size ?? 0;
  try {
    return readdirSync(store).reduce((sum, name) => sum + sizeOf(name), 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return 0;
    throw error;
  }
}

/** Returns the anonymous resident memory, which the kernel cannot reclaim. */
export function measureMemory({ pid }: Member): number {
  const [, kibibytes] = /^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))!;
  return Number(kibibytes) * 1024;
}

export function measureResources(member: Member): Resources {
  return {
    memoryBytes: measureMemory(member),
    descriptors: readdirSync(`/proc/${member.pid}/fd`).length,
  };
}

/**
 * Compares the tenth percentiles of the second and last quarters of a run. The first quarter is skipped because caches
 * warm up in it. A leak raises every sample. A median would also depend on the faults in its quarter, because a member
 * keeps much more of the log while a peer is down.
 */
export function assertNoLeak(samples: readonly Resources[], log: (line: string) => void): void {
  const quarter = Math.floor(samples.length / 4);
  for (const name of ["memoryBytes", "descriptors"] as const) {
    const percentile = (start: number): number =>
      samples
        .slice(start, start + quarter)
        .map((sample) => sample[name])
        .sort((a, b) => a - b)[Math.floor(quarter / 10)]!;
    const [early, late] = [percentile(quarter), percentile(3 * quarter)];
    log(`${name}: a tenth percentile of ${early} in the second quarter, and ${late} in the last`);
    assert.ok(late <= early * 1.25, `${name} has grown from ${early} to ${late}`);
  }
}
