/** Writes the data that takes a member's memory, which is keys, or its disk, which is values. */
import type { Prng } from "../../../base/lib/testing/prng.ts";
import { drawBytes, drawKey, type Scenario } from "./scenario.ts";
import type { SimClient } from "./sim-client.ts";

export const DATA_PREFIX = "data/";
/** A small member has this fraction of its memory limit for data, besides the runtime. */
export const DATA_FRACTION = 0.25;
/** Long keys fill the memory with fewer requests. */
export const KEY_BYTES = 1000;
export const KEYS_PER_TXN = 32;
const VALUE_BYTES = 64 * 1024;
const VALUES_PER_TXN = 4;

export function drawKeys(prng: Prng, prefix: string, count: number, length: number): Buffer[] {
  // The position keeps the keys of a transaction distinct.
  return Array.from({ length: count }, (_, at) => drawKey(prng, `${prefix}${at}/`, length));
}

/** Adds keys that take this fraction of the data's budget, evenly over a duration. */
export async function addKeys(
  scenario: Scenario,
  prng: Prng,
  { fraction, durationMs }: { readonly fraction: number; readonly durationMs: number },
): Promise<void> {
  const client = scenario.connect("app");
  const bytes = fraction * DATA_FRACTION * scenario.sizes.memoryBytes;
  const txns = Math.ceil(bytes / KEY_BYTES / KEYS_PER_TXN);
  for (let count = 0; count < txns; count++) {
    await add(scenario, client, drawKeys(prng, DATA_PREFIX, KEYS_PER_TXN, KEY_BYTES), Buffer.of());
    await scenario.clock.sleep(durationMs / txns);
  }
  client.close();
}

export async function addValues(scenario: Scenario, prng: Prng, bytes: number): Promise<void> {
  const client = scenario.connect("app");
  for (let added = 0; added < bytes; added += VALUES_PER_TXN * VALUE_BYTES) {
    const keys = drawKeys(prng, DATA_PREFIX, VALUES_PER_TXN, 16);
    await add(scenario, client, keys, drawBytes(prng, VALUE_BYTES));
  }
  client.close();
}

async function add(
  scenario: Scenario,
  client: SimClient,
  keys: readonly Buffer[],
  value: Buffer,
): Promise<void> {
  await scenario.check.checkCall("a transaction", scenario.put(client, keys, value));
}
