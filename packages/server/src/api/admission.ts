/** Admission control for calls that hold working memory for their whole duration, regardless of message size. */
import type { Call } from "../transport/rpc/service.ts";

const MIB = 1024 * 1024;
/** Covers the file layout, read-ahead buffers, and blobs queued for the socket. */
const SNAPSHOT_BYTES = 16 * MIB;
/** Covers a batch of records and the positions found by a history query. */
const SCAN_BYTES = 4 * MIB;

export function admitSnapshot(call: Call): Promise<void> {
  return call.reserveUntilEnd("snapshot", SNAPSHOT_BYTES);
}

/** Admits a hash or a history query. */
export function admitScan(call: Call): Promise<void> {
  return call.reserveUntilEnd("scan", SCAN_BYTES);
}
