/** Fills a cluster whose first member runs in a guest, under a cgroup's memory limit. The others run on the host. */
import { join } from "node:path";
import { AgedStore } from "../growth/aged-store.ts";
import { fillAndRecover, type MemoryLimit } from "../growth/fill-and-recover.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Guest, withGuests } from "./guest.ts";
import { assertNoOomKill, CGROUP, HOST_ADDRESS, moveToGuest } from "./limited-member.ts";
import { onHost } from "./on-host.ts";

/** Emulation needs long timeouts. */
const FLAGS = { "heartbeat-interval": "1000", "election-timeout": "20000" };
/** Emulation would take too long to fill more. */
const LIMIT_MIB = 256;

async function createCluster(guest: Guest, files: string): Promise<Cluster> {
  const command = [join(files, "bin/kvorum")];
  const cluster = await Cluster.create({ size: 3, command, flags: FLAGS });
  const limited = cluster.member(0);
  await moveToGuest(limited, guest, LIMIT_MIB);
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
    const cluster = await createCluster(guest, files);
    const limit: MemoryLimit = {
      kill: async (member) => {
        if (member !== cluster.member(0)) return member.kill();
        await guest.sh(`echo 1 >${CGROUP}/cgroup.kill`);
        await member.exited(60_000);
      },
      check: async () => {
        await assertNoOomKill(guest);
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
