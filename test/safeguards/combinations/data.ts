/** The data of a combination: what the members hold at the start, and what the applications write meanwhile. */
import { randomBytes } from "node:crypto";
import { putOp } from "@kvorum/client";
import { withRetry } from "../../soak/churn.ts";
import type { WriteLoad } from "../applications.ts";
import { MIB, type Testbed } from "../testbed.ts";

export const REWRITTEN_PREFIX = "/rewritten/";
const INITIAL_BYTES = 32 * MIB;
const INITIAL_KEYS_MAX = 10_000;
const TXN_PUTS_MAX = 100;
const REWRITTEN_BYTES_PER_SECOND_MAX = 4 * MIB;
const REWRITE_INTERVAL_MS_MIN = 100;

const countPuts = (valueBytes: number, txnBytes: number): number =>
  Math.min(TXN_PUTS_MAX, Math.ceil(txnBytes / valueBytes));

export const countInitialKeys = (valueBytes: number): number =>
  Math.min(INITIAL_KEYS_MAX, Math.ceil(INITIAL_BYTES / valueBytes));

/** Writes values that cannot be compressed, so that they take the same space on every server. */
export async function writeValues(
  bed: Testbed,
  prefix: string,
  count: number,
  valueBytes: number,
): Promise<void> {
  const puts = countPuts(valueBytes, MIB / 2);
  for (let first = 0; first < count; first += puts) {
    const success = Array.from({ length: Math.min(puts, count - first) }, (_, i) =>
      putOp(`${prefix}${first + i}`, randomBytes(valueBytes)),
    );
    await withRetry(() => bed.client.kv.txn({ success }));
  }
}

/** Overwrites a few keys, which gives watchers events to read and compactions garbage to remove. */
export function rewriteLoad(valueBytes: number): WriteLoad {
  const putsPerTxn = countPuts(valueBytes, MIB / 16);
  const intervalMs = Math.max(
    REWRITE_INTERVAL_MS_MIN,
    Math.round((1000 * putsPerTxn * valueBytes) / REWRITTEN_BYTES_PER_SECOND_MAX),
  );
  const keys = { prefix: REWRITTEN_PREFIX, keys: 2 * putsPerTxn, keyBytes: 0 };
  return { ...keys, valueBytes, putsPerTxn, intervalMs, isEndless: true };
}

export function rewrittenBytesPerSecond(valueBytes: number): number {
  const { putsPerTxn, intervalMs } = rewriteLoad(valueBytes);
  return Math.round((1000 * putsPerTxn * valueBytes) / intervalMs);
}
