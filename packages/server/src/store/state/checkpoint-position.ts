/** Each checkpoint records its revision and time, so that a backup's position comes from the data that it holds. */
import { type Backend, type FrozenView, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";

/** The state after a log entry. */
export interface Position {
  readonly index: number;
  readonly revision: number;
  /** By the archiving member's clock. The entry was committed no later than this. */
  readonly timeMs: number;
  /** Identifies the history up to the entry. Absent if the member did not know it, and from release 0.3.0. */
  readonly stamp?: string | undefined;
}

const KEY = Buffer.from("checkpointPosition");

export function writeCheckpointPosition(backend: Pick<Backend, "put">, position: Position): void {
  backend.put(buckets.meta, KEY, Buffer.from(JSON.stringify(position)));
}

/** Returns undefined if the checkpoint was written without a position. */
export function readCheckpointPosition(view: FrozenView): Position | undefined {
  const position = readJson(view, buckets.meta, KEY) as Position | undefined;
  return position?.index === view.applied.index ? position : undefined;
}
