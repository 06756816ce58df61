/** Runs a member in a guest, from the unpacked archive in its files, under a cgroup's memory limit. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Member } from "../harness/member.ts";
import type { Guest } from "./guest.ts";

export const CGROUP = "/sys/fs/cgroup/kvorum";
export const DATA_DIR = "/var/lib/kvorum";
export const HOST_ADDRESS = "10.0.0.254";

/** Takes effect at the member's next start. */
export async function moveToGuest(member: Member, guest: Guest, limitMib: number): Promise<void> {
  await guest.sh(`mkdir ${CGROUP}; echo ${limitMib}M >${CGROUP}/memory.max`);
  const launch = `echo $$ >${CGROUP}/cgroup.procs && exec /mnt/files/bin/kvorum`;
  member.command = [join(guest.dir, "ssh"), guest.address, launch];
  member.flags["data-dir"] = DATA_DIR;
}

export async function assertNoOomKill(guest: Guest): Promise<void> {
  assert.match(await guest.sh(`cat ${CGROUP}/memory.events`), /^oom_kill 0$/m);
}
