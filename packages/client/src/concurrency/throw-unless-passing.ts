import { EtcdErrors } from "@kvorum/proto";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { WatchCompactedError } from "../rpc/watcher.ts";

/**
 * Throws unless the watch of a wait failed for a passing reason, because its history was compacted or its member had
 * no leader. The wait then goes on with a new read.
 */
export function throwUnlessPassing(thrown: unknown): void {
  const error = toEtcdError(thrown);
  if (!(error instanceof WatchCompactedError) && !error.is(EtcdErrors.noLeader)) throw error;
}
