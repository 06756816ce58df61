/** The faults that stop one member of etcd or Kvorum from applying entries, while its process and its connections live. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import { atExit } from "../../harness/cleanup.ts";
import type { Member } from "../../harness/member.ts";
import { startCommand } from "../../harness/run-command.ts";
import { SmallDisk } from "../../harness/small-disk.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { toStraceArgs } from "../host.ts";
import { clientUrlOf, MIB } from "../testbed.ts";

const DISK_MIB = 512;
/** A TLS handshake fits into a packet of this size, and an entry with `VALUE_BYTES` does not. */
const PACKET_BYTES_MAX = 4096;
const VALUE_BYTES = 2 * PACKET_BYTES_MAX;
const WRITE_INTERVAL_MS = 100;
/** A member has stopped if its revision stays the same for this long. */
const STOPPED_MS = 2000;
/** A fault lasts this long after the member has stopped, which exceeds the silence that a watch may have. */
const HOLD_MS = 15_000;
const ONSET_TIMEOUT_MS = 60_000;
/** These leave out fsync, with which an exiting process also flushes its standard streams. They are not on the disk. */
const FAILING_CALLS = "fdatasync,pwrite64,pwritev";

type Repair = () => unknown;

export interface Fault {
  /** Prepares a member before its first start. */
  readonly configure?: (member: Member) => void;
  readonly begin: (member: Member, others: readonly Member[]) => Repair;
  /** The size of the values that are written until the member stops. */
  readonly valueBytes?: number;
}

const disks = new WeakMap<Member, SmallDisk>();

/** Gives the member a disk of its own, unless it has one. */
export function useSmallDisk(member: Member): void {
  if (disks.has(member)) return;
  const disk = SmallDisk.create(DISK_MIB);
  assert.ok(typeof disk !== "string", disk as string);
  disks.set(member, disk);
  member.flags["data-dir"] = join(disk.dir, "data");
}

function fillDisk(member: Member): Repair {
  const disk = disks.get(member)!;
  disk.fill();
  // Another program takes whatever the member frees.
  const timer = setInterval(() => disk.fill(), WRITE_INTERVAL_MS);
  return () => {
    clearInterval(timer);
    disk.freeSpace();
  };
}

function injectIntoDiskCalls({ pid }: Member, action: string, calls?: string): Repair {
  const strace = startCommand("strace", toStraceArgs(pid, action, calls));
  const exited = once(strace, "exit");
  return () => {
    strace.kill();
    return exited;
  };
}

/** Runs the member in a group that has the number of its peer port, by which nftables knows the connections that it opens. */
function useOwnGroup(member: Member): void {
  member.command = ["setpriv", `--regid=${member.peerPort}`, "--keep-groups", ...member.command];
}

/** Drops the large packets between the member and its peers, as a wrong MTU does. */
function dropLargePackets({ peerPort }: Member, others: readonly Member[]): Repair {
  const table = `table inet kvorum_test_${peerPort}`;
  const nft = (input: string): unknown => execFileSync("nft", ["-f", "-"], { input });
  const otherPorts = others.map((each) => each.peerPort).join();
  nft(`${table} {
    set opened { type inet_service; flags dynamic; }
    chain output {
      type filter hook output priority 0
      oif lo meta skgid ${peerPort} tcp dport { ${otherPorts} } add @opened { tcp sport }
    }
    chain input {
      type filter hook input priority 0
      iif lo meta length > ${PACKET_BYTES_MAX} jump large
    }
    chain large {
      tcp dport ${peerPort} drop
      tcp sport ${peerPort} drop
      tcp sport @opened tcp dport { ${otherPorts} } drop
      tcp dport @opened tcp sport { ${otherPorts} } drop
    }
  }`);
  // Declaring the table first makes the deletion succeed a second time.
  const repair = (): unknown => nft(`${table}\ndelete ${table}\n`);
  atExit(repair);
  return repair;
}

export const FAULTS = {
  // Both servers preallocate their log, and stop only once they need more space.
  "full-disk": { configure: useSmallDisk, begin: fillDisk, valueBytes: MIB / 2 },
  "frozen-disk": { begin: (member) => injectIntoDiskCalls(member, "delay_enter=1000s") },
  "failing-disk": { begin: (member) => injectIntoDiskCalls(member, "error=EIO", FAILING_CALLS) },
  "stalled-link": { configure: useOwnGroup, begin: dropLargePackets },
} satisfies Record<string, Fault>;

/** Causes the fault, writes until `member` has stopped applying for `HOLD_MS`, and repairs it. */
export async function holdFault(
  fault: Fault,
  client: Client,
  member: Member,
  others: readonly Member[],
): Promise<void> {
  const through = (target: Member) => ({ endpoint: clientUrlOf(target), timeoutMs: STOPPED_MS });
  let valueBytes = fault.valueBytes ?? VALUE_BYTES;
  let last = { revision: 0, sinceMs: performance.now() };
  const hasStopped = async (): Promise<boolean> => {
    const revision = await client.kv.range({ key: "/", serializable: true }, through(member)).then(
      ({ header }) => header!.revision,
      () => last.revision,
    );
    if (revision > last.revision) last = { revision, sinceMs: performance.now() };
    return performance.now() - last.sinceMs >= STOPPED_MS;
  };
  const repair = fault.begin(member, others);
  // The members take turns, because a large proposal would never cross a stalled link to the leader.
  const voters = [...others, member];
  let writes = 0;
  const writer = setInterval(() => {
    const put = { key: "/fault", value: randomBytes(valueBytes) };
    const target = voters[writes++ % voters.length]!;
    client.kv.put(put, through(target)).catch(() => undefined); // The applications count the failures.
  }, WRITE_INTERVAL_MS);
  try {
    const options = { timeoutMs: ONSET_TIMEOUT_MS, intervalMs: STOPPED_MS / 10 };
    await waitFor(hasStopped, `${member.name} to stop applying`, options);
    valueBytes = VALUE_BYTES;
    await pause(HOLD_MS - STOPPED_MS);
  } finally {
    clearInterval(writer);
    await repair();
  }
}

/** Freezes the member's disk, and resolves once it works again. */
export async function freezeDisk(member: Member, durationMs: number): Promise<void> {
  const repair = FAULTS["frozen-disk"].begin(member);
  await pause(durationMs);
  await repair();
}
