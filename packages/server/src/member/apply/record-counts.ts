/**
 * Every checkpoint records the number of leases, members, alarms, users and roles, so that missing records can be
 * detected. Record checksums cannot detect them, and the storage engine neither verifies its blocks nor reports the
 * unreadable ones that it skips.
 */
import type { AuthStore } from "../../auth/auth-store.ts";
import type { Lessor } from "../../lease/lessor.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";
import type { Cluster } from "../../membership/cluster.ts";
import type { Backend } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import type { AlarmStore } from "./alarm-store.ts";

const KEY = Buffer.from("census");

export interface RecordCountSource {
  readonly lessor: Pick<Lessor, "size">;
  readonly cluster: Pick<Cluster, "size" | "removedCount">;
  readonly alarms: Pick<AlarmStore, "size">;
  readonly auth: Pick<AuthStore, "userCount" | "roleCount">;
}

function formatCounts({ lessor, cluster, alarms, auth }: RecordCountSource): string {
  return [
    `leases ${lessor.size}`,
    `members ${cluster.size}`,
    `removed ${cluster.removedCount}`,
    `alarms ${alarms.size}`,
    `users ${auth.userCount}`,
    `roles ${auth.roleCount}`,
  ].join(", ");
}

/** Call synchronously when a checkpoint starts. `source` is undefined if the counts are unknown. */
export function saveRecordCounts(
  backend: Pick<Backend, "put" | "delete">,
  source: RecordCountSource | undefined,
): void {
  if (source === undefined) backend.delete(buckets.meta, KEY);
  else backend.put(buckets.meta, KEY, Buffer.from(formatCounts(source)));
}

/** Checks the state loaded from the last checkpoint. Throws `CorruptionError` if a count differs. */
export function checkRecordCounts(backend: Pick<Backend, "get">, source: RecordCountSource): void {
  const stored = backend.get(buckets.meta, KEY);
  const found = formatCounts(source);
  if (stored === undefined || Buffer.from(stored).equals(Buffer.from(found))) return;
  const reason = `found ${found}; expected ${Buffer.from(stored).toString()}`;
  throw new CorruptionError("the store", "the last checkpoint", reason);
}
