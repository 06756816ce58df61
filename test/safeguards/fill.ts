/** Writes the data that the members hold before the applications start. */
import { putOp } from "@kvorum/client";
import { AgedStore, BATCH_KEYS, type Kind, KINDS } from "../growth/aged-store.ts";
import { withRetry } from "../soak/churn.ts";
import type { Testbed } from "./testbed.ts";

/** The applications watch these keys with prev_kv. Their values take half of the memory limit. */
export const LARGE_PREFIX = "/large/";
const LARGE_VALUE = Buffer.alloc(64 * 1024, "v");
const LARGE_VALUES_PER_TXN = 8;
const LONG_KEY_BYTES = 1000;
const MIX: readonly Kind[] = [...KINDS, ...Array<Kind>(7).fill("long")];
const WRITERS = 4;

export const countLargeValues = ({ limitBytes }: Testbed): number =>
  limitBytes / 2 / LARGE_VALUE.length;

/** Resolves to the used fraction of a Kvorum member's data budget, for the kind of memory that is fuller. */
export async function measureDataShare(bed: Testbed): Promise<number> {
  const shares = ["process", "heap"].map(async (kind) => {
    const series = ["data", "needed", "budget"].map(
      (name) => `kvorum_memory_${name}_bytes{kind="${kind}"}`,
    );
    const [data = 0, needed = 0, budget = 0] = await bed.metrics(bed.voters[0]!, ...series);
    return data / (budget - (needed - data));
  });
  return Math.max(...(await Promise.all(shares)));
}

async function fill(
  bed: Testbed,
  seed: number,
  isFull: (batches: number) => Promise<boolean>,
): Promise<AgedStore> {
  for (let i = 0; i < countLargeValues(bed); i += LARGE_VALUES_PER_TXN) {
    const success = Array.from({ length: LARGE_VALUES_PER_TXN }, (_, j) =>
      putOp(`${LARGE_PREFIX}${i + j}`, LARGE_VALUE),
    );
    await withRetry(() => bed.client.kv.txn({ success }));
  }
  const store = new AgedStore({ seed, kinds: MIX, longKeyBytes: LONG_KEY_BYTES });
  for (let batches = 0; !(await isFull(batches)); batches += WRITERS) {
    await Promise.all(Array.from({ length: WRITERS }, () => store.writeBatch(bed.client)));
  }
  return store;
}

/** Writes the same keys to either server. They take about an eighth of the memory limit. */
export function fillForComparison(bed: Testbed, seed: number): Promise<AgedStore> {
  const longShare = MIX.filter((kind) => kind === "long").length / MIX.length;
  const batchBytes = longShare * BATCH_KEYS * LONG_KEY_BYTES;
  return fill(bed, seed, async (batches) => batches * batchBytes >= bed.limitBytes / 8);
}

export async function fillTwoThirds(bed: Testbed, seed: number): Promise<AgedStore> {
  const store = await fill(bed, seed, async () => (await measureDataShare(bed)) >= 2 / 3);
  console.log(
    `filled ${Math.round(100 * (await measureDataShare(bed)))}% of the data budget: ${store.summary}`,
  );
  return store;
}
