/**
 * Carries a cluster's restore point in the response header. The member encodes `revision` and `raft_term` twice: first
 * with their values at the restore, then with the current ones. Protobuf requires a parser to keep the last value of a
 * scalar field, so other clients see etcd's header. They would print and forward a new field, and gRPC metadata cannot
 * change during a stream.
 */
import type { BinaryWriter } from "./writer.ts";

/** Where the cluster's history begins. A response with a lower revision or term was sent before a restore. */
export interface RestorePoint {
  /** The revision that the last bump has set, or 0 without one. */
  readonly revision: number;
  /** The first term after the last offline restore, or 0 if none is recorded. */
  readonly raftTerm: number;
}

/** The keys differ so that a decoded header is encoded as etcd's, such as by `kvorumctl -w protobuf`. */
const TO_SEND = Symbol("restore point to send");
const RECEIVED = Symbol("restore point");

interface Header extends RestorePoint {
  [TO_SEND]?: RestorePoint;
  [RECEIVED]?: RestorePoint;
}

const NONE: RestorePoint = { revision: 0, raftTerm: 0 };

/** Makes the encoded header state the restore point, if there is one. */
export function setRestorePoint(header: RestorePoint, point: RestorePoint | undefined): void {
  if (point !== undefined) (header as Header)[TO_SEND] = point;
}

/** Returns what a decoded header states. etcd and grpc-proxy state nothing, which gives zeros. */
export function getRestorePoint(header: RestorePoint): RestorePoint {
  return (header as Header)[RECEIVED] ?? NONE;
}

/** Returns true if it has written the field. The current value must then follow even if it is 0, to replace this one. */
export function writeRestorePoint(
  writer: BinaryWriter,
  tag: number,
  header: RestorePoint,
  name: keyof RestorePoint,
): boolean {
  const value = (header as Header)[TO_SEND]?.[name];
  if (value === undefined || value === 0) return false;
  writer.byte(tag);
  writer.uint64Number(value);
  return true;
}

/** Call when the field occurs again, before its first value is replaced. */
export function keepRestorePoint(header: RestorePoint, name: keyof RestorePoint): void {
  const point = { ...getRestorePoint(header) };
  point[name] = header[name];
  (header as Header)[RECEIVED] = point;
}
