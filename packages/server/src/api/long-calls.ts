/** Admits calls that keep working memory from their start to their end, however small their messages are. */
import type { Call } from "../rpc/service.ts";

const MIB = 1024 * 1024;
/** The layout of the file, read-ahead buffers, and the blobs that wait for the socket. */
const BACKUP_BYTES = 16 * MIB;
/** A batch of records, and the positions that a history query has found. */
const SCAN_BYTES = 4 * MIB;

export function admitBackup(call: Call): Promise<void> {
  return call.hold("backup", BACKUP_BYTES);
}

/** For hashes and history queries. */
export function admitScan(call: Call): Promise<void> {
  return call.hold("scan", SCAN_BYTES);
}
