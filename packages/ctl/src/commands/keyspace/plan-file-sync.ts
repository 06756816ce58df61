/** Plans the changes that sync keys to match a file. Keys that already match are left unchanged. */
import type { KeyValue } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { commandError } from "../../ctl-error.ts";
import type { ProgressBar } from "../../io/progress.ts";
import { prefixRange } from "../../input/key-range.ts";
import type { KeyFile } from "../../keyspace/files/key-file.ts";
import type { KeyRecord } from "../../keyspace/files/record.ts";
import { readPages, type Store } from "../../keyspace/pages.ts";
import { hexId } from "../../printers/table-data.ts";
import { overwriteError, type Plan, putEdit } from "../../bulk/plan.ts";
import { isRangeEmpty, readKeysForPlan } from "../../bulk/read-keys.ts";

export interface FileSyncRequest {
  readonly file: KeyFile;
  /** Compares and writes values only: existing keys keep their leases, and new keys get none. */
  readonly ignoresLeases: boolean;
  readonly overwrites: boolean;
  /** The prefix under which keys missing from the file are deleted. */
  readonly prune?: Uint8Array | undefined;
}

/** The keys of one batch are read concurrently, so its size bounds what a round trip achieves. */
const BATCH_BYTES = 4 * 1024 * 1024;
const BATCH_KEYS = 32_768;

async function* mergeBatches(
  batches: AsyncIterable<readonly KeyRecord[]>,
): AsyncGenerator<readonly KeyRecord[], void, void> {
  let [merged, bytes]: [KeyRecord[], number] = [[], 0];
  for await (const batch of batches) {
    merged = merged.concat(batch);
    bytes += batch.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    if (bytes < BATCH_BYTES && merged.length < BATCH_KEYS) continue;
    yield merged;
    [merged, bytes] = [[], 0];
  }
  if (merged.length > 0) yield merged;
}

export async function planFileSync(
  plan: Plan,
  store: Store,
  request: FileSyncRequest,
  bar: ProgressBar,
): Promise<void> {
  const { file, overwrites, prune } = request;
  // Nested maps and .env files cannot specify leases, so existing keys keep theirs.
  const ignoresLeases = request.ignoresLeases || file.isRelative;
  if (!ignoresLeases) await checkLeasesExist(store, file.leases);
  const isPrefixEmpty =
    file.prefix !== undefined && (await isRangeEmpty(store, prefixRange(fromBytes(file.prefix))));
  const isSame = (desired: KeyRecord, existing: KeyValue): boolean =>
    Buffer.compare(desired.value, existing.value) === 0 &&
    (ignoresLeases || desired.lease === existing.lease);
  for await (const records of mergeBatches(file.records())) {
    const keys = records.map(({ key }) => key);
    const existingKvs = isPrefixEmpty ? [] : await readKeysForPlan(store, keys);
    for (const [i, desired] of records.entries()) {
      const existing = existingKvs[i];
      if (existing !== undefined && isSame(desired, existing)) {
        plan.unchanged++;
        continue;
      }
      if (existing !== undefined && !overwrites) throw overwriteError(desired.key);
      const lease = ignoresLeases ? (existing?.lease ?? 0n) : desired.lease;
      await plan.add(putEdit({ ...desired, lease }, existing));
    }
    bar.advance(plan.length + plan.unchanged, file.keys);
  }
  if (prune !== undefined) await planPrune(plan, store, file, prune);
}

async function planPrune(
  plan: Plan,
  store: Store,
  file: KeyFile,
  prefix: Uint8Array,
): Promise<void> {
  const range = prefixRange(fromBytes(prefix));
  for await (const { kvs } of readPages(store, range, { keysOnly: !plan.keepsPrevious })) {
    for (const { key, modRevision, value: previous } of kvs) {
      if (file.has(key)) continue;
      await plan.add({ action: "delete", key, modRevision, previous });
    }
  }
}

/** Throws if the file references a lease that has expired or belongs to another cluster. */
async function checkLeasesExist(
  { client, call }: Store,
  leases: ReadonlySet<bigint>,
): Promise<void> {
  for (const ID of leases) {
    const { TTL } = await call((options) => client.lease.timeToLive({ ID }, options));
    if (TTL > 0) continue;
    const text = `lease ${hexId(ID)}, which the file references, does not exist; use --ignore-leases to write the keys without leases`;
    throw commandError(text);
  }
}
