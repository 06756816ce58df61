/** Faults that move the wall clock of members, with libfaketime. The monotonic clock is not affected. */
import { existsSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Fault, Inject, Target } from "./fault-kinds.ts";
import type { Host } from "./network.ts";

/** Member certificates last 14 days, backups 7 days and the history one day. */
const OFFSETS = ["+2h", "+2d", "+8d", "+30d", "-2h", "-30d"];
/** Long enough for the members' periodic work to read the wrong time. */
const JUMP_MS = 10_000;

export function findFaketime(): string | undefined {
  const multiarch = readdirSync("/usr/lib").filter((name) => name.includes("-linux-"));
  return ["/usr/lib", "/usr/lib64", ...multiarch.map((name) => `/usr/lib/${name}`)]
    .map((dir) => join(dir, "faketime/libfaketimeMT.so.1"))
    .find((file) => existsSync(file));
}

async function jump({ cluster, random, log }: Target, hosts: readonly Host[]): Promise<Fault> {
  const file = join(makeTempDir("clock"), "offset");
  const setOffset = (offset: string): void => {
    writeFileSync(`${file}.new`, offset);
    renameSync(`${file}.new`, file);
  };
  const [offset, isAtStartup] = [random.pick(OFFSETS), random.chance(0.5)];
  log(`  the clock is off by ${offset} ${isAtStartup ? "at startup" : "while running"}`);
  setOffset("+0");
  for (const host of hosts) {
    host.env = {
      LD_PRELOAD: findFaketime()!,
      FAKETIME_TIMESTAMP_FILE: file,
      FAKETIME_CACHE_DURATION: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
      NO_FAKE_STAT: "1",
    };
    if (isAtStartup) await host.stop("SIGTERM");
    else await cluster.restart(host);
  }
  setOffset(offset);
  for (const host of hosts) cluster.start(host);
  await pause(JUMP_MS);
  return {
    // To a member with such a clock, the certificates of its peers and clients may be invalid.
    links: cluster.hosts.flatMap((a) => cluster.others(a).map((b) => `${a.name} -> ${b.name}`)),
    heal: () => {
      setOffset("+0");
      for (const host of hosts) host.env = {};
    },
  };
}

export const CLOCK_JUMPS: Readonly<Record<string, Inject>> = {
  "clock-jump": (target) => jump(target, [target.host]),
  "clock-jump-everywhere": (target) => jump(target, target.cluster.hosts),
};
