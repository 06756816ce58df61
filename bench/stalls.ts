/** Reads the event-loop stalls that `stall-probe.mjs` records inside a Kvorum process. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Cluster } from "../test/harness/cluster.ts";
import { Member } from "../test/harness/member.ts";
import { launcher } from "../test/harness/server-kind.ts";

/** The longest stalls in a time interval. */
export interface Stalls {
  /** The longest CPU time that the thread used without returning to the event loop. */
  readonly cpuMs: number;
  /** The longest timer delay in wall-clock time, including time spent waiting for a CPU. */
  readonly wallMs: number;
}

interface StallRecord {
  readonly atMs: number;
  readonly ms: number;
  readonly ranMs: number;
}

/** Replaces a cluster member with a copy that preloads the probe. Does not start the copy. */
export function withStallProbe(cluster: Cluster, member: Member): Member {
  const probe = pathToFileURL(join(import.meta.dirname, "stall-probe.mjs"));
  probe.searchParams.set("file", stallFile(member));
  const [node = "", ...script] = launcher("kvorum");
  const command = [node, `--import=${probe.href}`, ...script];
  const { name, flags, clientPort, peerPort, dataDir } = member;
  const copy = new Member({ name, command, flags, clientPort, peerPort, dataDir });
  cluster.members[cluster.members.indexOf(member)] = copy;
  return copy;
}

function stallFile({ dataDir }: Member): string {
  return `${dataDir}.stalls`;
}

/** Returns the longest stalls since the Unix time `sinceMs`. */
export function stallsSince(member: Member, sinceMs: number): Stalls {
  const file = stallFile(member);
  const lines = existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : [];
  const records = lines
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as StallRecord)
    .filter(({ atMs, ms }) => atMs - ms >= sinceMs);
  return {
    cpuMs: Math.max(0, ...records.map(({ ms, ranMs }) => Math.min(ms, ranMs))),
    wallMs: Math.max(0, ...records.map(({ ms }) => ms)),
  };
}
