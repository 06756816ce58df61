import { randomBytes } from "node:crypto";
import type { Client } from "@kvorum/client";
import { startsWith } from "../../input/key-range.ts";
import { badArguments } from "../shared/arguments.ts";

const PROBE_TTL_SECONDS = 60;

interface Clusters {
  readonly source: Client;
  readonly destination: Client;
}

interface Course extends Clusters {
  readonly prefix: Uint8Array;
  readonly destinationPrefix: Uint8Array;
}

/** Throws if the mirror would copy its own copies, for ever. */
export async function refuseLoop(course: Course): Promise<void> {
  if (!startsWith(course.destinationPrefix, course.prefix)) return;
  if (!(await isSameCluster(course))) return;
  throw badArguments(
    "the destination is the same cluster, so the mirror would copy its own copies; " +
      "give a --prefix, and a --dest-prefix that does not begin with it",
  );
}

/**
 * Clusters that were founded with the same flags, such as the defaults, have the same id. Then a lease tells: only the
 * cluster that has granted it knows it.
 */
async function isSameCluster({ source, destination }: Clusters): Promise<boolean> {
  const ID = BigInt.asUintN(63, randomBytes(8).readBigUInt64BE());
  const [here, there] = await Promise.all([
    source.lease.timeToLive({ ID }),
    destination.lease.timeToLive({ ID }),
  ]);
  if (here.header?.clusterId !== there.header?.clusterId) return false;
  await destination.lease.grant({ ID, TTL: PROBE_TTL_SECONDS });
  try {
    return (await source.lease.timeToLive({ ID })).TTL > 0;
  } finally {
    await destination.lease.revoke(ID);
  }
}
