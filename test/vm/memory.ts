/** Fills a cluster whose first member runs in a guest, under a cgroup's memory limit. The others run on the host. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { AgedStore } from "../growth/aged-store.ts";
import { fillAndRecover, type MemoryLimit } from "../growth/fill-and-recover.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Guest, withGuests } from "./guest.ts";
import { onHost } from "./on-host.ts";

const CGROUP = "/sys/fs/cgroup/kvorum";
const HOST_ADDRESS = "10.0.0.254";
/** Emulation needs long timeouts. */
const FLAGS = { "heartbeat-interval": "1000", "election-timeout": "20000" };
/** Emulation would take hours to fill the whole budget with keys, so a buffer takes 200 MiB of it. */
const BALLAST = "--import=data:text/javascript,globalThis.ballast=Buffer.alloc(200<<20,1)";

async function createCluster(guest: Guest, files: string): Promise<Cluster> {
  const command = [join(files, "bin/kvorum")];
  const cluster = await Cluster.create({ size: 3, command, flags: FLAGS });
  const limited = cluster.member(0);
  const launch = `echo $$ >${CGROUP}/cgroup.procs && NODE_OPTIONS='${BALLAST}' exec /mnt/files/bin/kvorum`;
  limited.command = [join(guest.dir, "ssh"), guest.address, launch];
  limited.flags["data-dir"] = "/var/lib/kvorum";
  for (const { flags } of cluster.members) {
    for (const [name, value] of Object.entries(flags)) {
      flags[name] = value.replaceAll(/127\.0\.0\.1(?=:(\d+))/g, (_host, port) =>
        [limited.clientPort, limited.peerPort].includes(Number(port))
          ? guest.address
          : HOST_ADDRESS,
      );
    }
  }
  return cluster;
}

export async function checkMemoryLimit(archive: string): Promise<void> {
  const files = makeTempDir("memory");
  await onHost(`tar -xf ${archive} -C ${files} --strip-components=1`);
  await withGuests(1, files, async (guest) => {
    await guest.sh(`mkdir ${CGROUP}; echo 512M >${CGROUP}/memory.max`);
    const cluster = await createCluster(guest, files);
    const limit: MemoryLimit = {
      kill: async (member) => {
        if (member !== cluster.member(0)) return member.kill();
        await guest.sh(`echo 1 >${CGROUP}/cgroup.kill`);
        await member.exited(60_000);
      },
      check: async () => {
        assert.match(await guest.sh(`cat ${CGROUP}/memory.events`), /^oom_kill 0$/m);
        return guest.sh(`grep '^anon ' ${CGROUP}/memory.stat`);
      },
    };
    const store = new AgedStore({
      seed: 1,
      kinds: ["long"],
      longKeyBytes: 4000,
    });
    await fillAndRecover({ cluster, store, limit, log: console.log });
  });
}
