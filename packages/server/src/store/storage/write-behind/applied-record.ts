/**
 * The backend's own records, in the `backend` bucket.
 *
 * `applied` holds the checkpoint number, index and term (u64 each), followed by the encoded membership.
 *
 * `c<slot>` is a ring with one slot per checkpoint that holds the checkpoint's number (u64). The engine
 * replays its log on open and may silently skip a corrupt batch in the middle. A skipped checkpoint leaves a
 * stale slot in the ring, so the store is rejected.
 */
import { getUint64, putUint32, putUint64, tryGetUint64 } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { AppliedState } from "../backend.ts";

const LOCATION = "bucket backend";

/** Number of checkpoints in the ring. The engine's log holds fewer than this, unless the store is idle. */
const RING_SLOTS = 4096;

export const appliedKey: Uint8Array = Buffer.from("applied");

export interface AppliedRecord {
  /** The checkpoint number, starting at 1. */
  readonly checkpoint: number;
  readonly applied: AppliedState;
}

export function encodeApplied({ checkpoint, applied }: AppliedRecord): Uint8Array {
  const bytes = new Uint8Array(24 + applied.confState.length);
  putUint64(bytes, 0, checkpoint);
  putUint64(bytes, 8, applied.index);
  putUint64(bytes, 16, applied.term);
  bytes.set(applied.confState, 24);
  return bytes;
}

export function decodeApplied(bytes: Uint8Array): AppliedRecord {
  const checkpoint = bytes.length < 24 ? undefined : tryGetUint64(bytes, 0);
  const index = tryGetUint64(bytes, 8);
  const term = tryGetUint64(bytes, 16);
  if (checkpoint === undefined || index === undefined || term === undefined) {
    throw new CorruptionError(LOCATION, "key applied", "the applied state is malformed");
  }
  return { checkpoint, applied: { index, term, confState: Uint8Array.from(bytes.subarray(24)) } };
}

export function ringKey(checkpoint: number): Uint8Array {
  const bytes = new Uint8Array(5);
  bytes[0] = 0x63;
  putUint32(bytes, 1, checkpoint % RING_SLOTS);
  return bytes;
}

export const ringStart: Uint8Array = Buffer.from("c");
export const ringEnd: Uint8Array = Buffer.from("d");

/** Throws `CorruptionError` unless the slots hold all of the most recent checkpoints up to `last`. */
export function verifyRing(slots: readonly Uint8Array[], last: number): void {
  const numbers = new Set(slots.map((value) => getUint64(value, 0)));
  const first = Math.max(1, last - RING_SLOTS + 1);
  for (let checkpoint = first; checkpoint <= last; checkpoint++) {
    if (!numbers.has(checkpoint)) {
      throw new CorruptionError(LOCATION, checkpoint, `a checkpoint before ${last} is missing`);
    }
  }
}
