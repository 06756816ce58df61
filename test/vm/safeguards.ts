/**
 * Runs the disturbances of `../safeguards` on three members at two thirds of their data budget. The target of each is the
 * member that runs in a guest, under a cgroup's memory limit. The others have an emulated limit on the host, because two
 * cores cannot emulate three busy guests.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Member } from "../harness/member.ts";
import { formatFailures } from "../safeguards/failure.ts";
import { fillTwoThirds, measureDataShare } from "../safeguards/fill.ts";
import type { Host } from "../safeguards/host.ts";
import { drawPlan, runPlan } from "../safeguards/run-plan.ts";
import { MIB, Testbed } from "../safeguards/testbed.ts";
import { findViolations } from "../safeguards/verdict.ts";
import { type Guest, withGuests } from "./guest.ts";
import { assertNoOomKill, CGROUP, DATA_DIR, HOST_ADDRESS, moveToGuest } from "./limited-member.ts";
import { onHost, SLOW } from "./on-host.ts";
import { step } from "./step.ts";

const LIMIT_MIB = 512;
const SEED = 1;
const GUEST_ADDRESS = "10.0.0.1";
const SAMPLES = "/run/memory-samples";
/** The first line of memory.stat has the anonymous memory. memory.peak would include the page cache. */
const SAMPLER = `while sleep 1; do read -r _ bytes <${CGROUP}/memory.stat; echo $bytes; done >>${SAMPLES} 2>&1 &`;

function addGuest(local: Host, limited: Member, guest: Guest): Host {
  return {
    signal: (member, signal) =>
      member === limited
        ? guest.sh(`kill -${signal} $(cat ${CGROUP}/cgroup.procs)`)
        : local.signal(member, signal),
    stallDisk: (member, seconds) =>
      member === limited
        ? guest.sh(`fsfreeze -f /; sleep ${seconds}; fsfreeze -u /`)
        : local.stallDisk(member, seconds),
    takePeakBytes: async () => {
      const bytes = Number(await guest.sh(`sort -n ${SAMPLES} | tail -1; : >${SAMPLES}`));
      console.log(`a peak of ${Math.round(bytes / MIB)} MiB in the guest`);
      return Math.max(bytes, await local.takePeakBytes());
    },
  };
}

export async function checkSafeguards(archive: string): Promise<void> {
  const files = makeTempDir("safeguards");
  await onHost(`tar -xf ${archive} -C ${files} --strip-components=1`);
  // Emulation is too slow for the fill, so the member first runs on the host, at the guest's address.
  await onHost(`ip address add ${GUEST_ADDRESS}/32 dev lo`);
  const bed = await Testbed.start({
    kind: "kvorum",
    command: [join(files, "bin/kvorum")],
    limitMib: LIMIT_MIB,
    slowdown: 4,
    patienceMs: SLOW.timeoutMs,
    addresses: [GUEST_ADDRESS, HOST_ADDRESS, HOST_ADDRESS, HOST_ADDRESS],
  });
  const store = await step("fill", () => fillTwoThirds(bed, SEED));
  const limited = bed.cluster.member(0);
  await bed.stop(limited);
  const secrets = dirname(bed.caFile);
  await onHost(`ip address delete ${GUEST_ADDRESS}/32 dev lo
mv ${limited.dataDir} ${files}/data; cp -a ${secrets} ${files}/secrets`);

  await withGuests(1, files, async (guest) => {
    await moveToGuest(limited, guest, LIMIT_MIB);
    // The member's cgroup would not be charged for the pages that the copy leaves in the cache.
    await guest.sh(`cp -a data ${DATA_DIR}; mkdir -p ${secrets}; cp -a secrets/. ${secrets}
sync; echo 1 >/proc/sys/vm/drop_caches; ${SAMPLER}`);
    bed.host = addGuest(bed.host, limited, guest);
    await step("start", () => bed.startVoters());
    assert.equal(await bed.metric(limited, "kvorum_memory_limit_bytes"), bed.limitBytes);
    console.log(`${Math.round(100 * (await measureDataShare(bed)))}% of the data budget is in use`);
    const plan = drawPlan(SEED).map((each) => ({ ...each, target: limited }));
    const failures = await runPlan(bed, plan);
    await assertNoOomKill(guest);
    await store.verify(bed.client);
    // A timeout on an emulated processor says nothing about a member.
    const violations = plan
      .flatMap(({ name }, i) => findViolations(name, failures[i]!, []))
      .filter(({ kind, detail }) => kind !== "unavailable" || detail.includes("memory"));
    assert.deepEqual(formatFailures(violations), []);
  });
}
