/** `backup restore` leaves the point that it restored in the store, for the manifest of the new cluster's timeline. */
import { type Backend, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";

/** In the `cluster` bucket, which snapshot files include. */
export const restoredPointKey: Buffer = Buffer.from("kvorumRestoredPoint");

export interface TimelinePoint {
  readonly timeline: string;
  readonly revision: number;
}

export function readRestoredPoint(backend: Pick<Backend, "get">): TimelinePoint | undefined {
  return readJson(backend, buckets.cluster, restoredPointKey) as TimelinePoint | undefined;
}

export function writeRestoredPoint(
  backend: Pick<Backend, "put">,
  { timeline, revision }: TimelinePoint,
): void {
  backend.put(
    buckets.cluster,
    restoredPointKey,
    Buffer.from(JSON.stringify({ timeline, revision })),
  );
}
