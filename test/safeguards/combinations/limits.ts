/** The limits that a combination may nearly reach. Each leaves room for what the bystanders write. */
import { statfsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { AgedStore } from "../../growth/aged-store.ts";
import { measureDataShare } from "../fill.ts";
import { useSmallDisk } from "../states/faults.ts";
import { clientUrlOf, MIB } from "../testbed.ts";
import { rewrittenBytesPerSecond, writeValues } from "./data.ts";
import { type Factor, RUN_SECONDS, type Setup } from "./factor.ts";

const QUOTA_BYTES = 160 * MIB;
/** kube-apiserver's objects and the small writes fit in this. */
const SPARE_BYTES = 8 * MIB;
/** This exceeds the threshold at which a member with a small disk is low on space. */
const DISK_SPARE_BYTES = 32 * MIB;
/** This is the longest time between two compactions, with a margin for their work. */
const GARBAGE_SECONDS = 12;
const WRITERS = 2;
const PADDING_VALUE_BYTES = MIB / 2;

/** Growing data takes about this share of the memory limit, and as much in the log. */
const growthShare = ({ names }: Setup): number => (names.includes("growing-data") ? 0.1 : 0);

/** The growing data consists of keys, which the store holds twice: in the record and in its metadata. */
const storedGrowthBytes = (setup: Setup): number => 2 * growthShare(setup) * setup.bed.limitBytes;

async function approachQuota(setup: Setup): Promise<void> {
  const { bed, target, valueBytes } = setup;
  const garbageBytes = GARBAGE_SECONDS * rewrittenBytesPerSecond(valueBytes);
  const roomBytes = SPARE_BYTES + garbageBytes + storedGrowthBytes(setup);
  const { dbSize } = await bed.client.maintenance.status(clientUrlOf(target));
  const count = Math.floor((QUOTA_BYTES - roomBytes - Number(dbSize)) / PADDING_VALUE_BYTES);
  await writeValues(bed, "padding/", count, PADDING_VALUE_BYTES);
}

async function approachMemoryLimit(setup: Setup): Promise<void> {
  const { bed } = setup;
  // The data's budget is about 40% of the memory limit.
  const share = 0.85 - growthShare(setup) / 0.4;
  const store = new AgedStore({ seed: 1, kinds: ["long"], longKeyBytes: 1000 });
  while ((await measureDataShare(bed)) < share) {
    await Promise.all(Array.from({ length: WRITERS }, () => store.writeBatch(bed.client)));
  }
}

async function approachFullDisk(setup: Setup): Promise<void> {
  const { bed, target, valueBytes } = setup;
  const rewrittenBytes = RUN_SECONDS * rewrittenBytesPerSecond(valueBytes);
  const logBytes = rewrittenBytes + growthShare(setup) * bed.limitBytes;
  const storeBytes = rewrittenBytes + storedGrowthBytes(setup);
  const roomBytes = DISK_SPARE_BYTES + logBytes + storeBytes;
  const dir = dirname(target.flags["data-dir"]!);
  const { bavail, bsize } = statfsSync(dir);
  const paddingBytes = Math.max(0, Math.floor(bavail * bsize - roomBytes));
  await writeFile(join(dir, "padding"), Buffer.alloc(paddingBytes));
}

export const LIMITS: Readonly<Record<string, Factor>> = {
  "near-quota": {
    configure: ({ flags }) => void (flags["quota-backend-bytes"] = String(QUOTA_BYTES)),
    prepare: approachQuota,
  },
  "near-memory-limit": { isKvorumOnly: true, prepare: approachMemoryLimit },
  "near-full-disk": { configure: useSmallDisk, prepare: approachFullDisk },
};
