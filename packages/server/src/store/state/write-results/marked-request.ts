/** Encodes the entries that have a write mark. */
import { BinaryReader } from "@kvorum/proto";
import { crc32 } from "node:zlib";
import { ANONYMOUS } from "../../auth/caller.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { mix32, type WriteId } from "../../../base/lib/write-id.ts";
import { decodeRaftRequest, encodeRaftRequest, type RaftRequest } from "../raft-request.ts";
import {
  clearEpoch,
  EMPTY_MARK,
  fillMark,
  getInt32,
  setFingerprint,
  WRITE_MARK_BYTES,
} from "./write-mark.ts";

const NOOP: RaftRequest = { kind: "noop", message: {}, caller: ANONYMOUS };

/** Up to this length, hashing in JavaScript is faster than a native call. */
const MIXED_BYTES_MAX = 256;

/**
 * Both hashes cover only the parts of the request that are the same in every attempt. Each has a seed of its own that is
 * not stored, so together they reveal no value.
 */
export function encodeMarkedRequest(requestId: bigint, request: RaftRequest, id: WriteId): Buffer {
  const data = encodeRaftRequest(requestId, request, EMPTY_MARK);
  const isKv = request.kind === "put" || request.kind === "deleteRange" || request.kind === "txn";
  const stable = isKv ? data : encodeStableParts(request);
  const start = isKv ? EMPTY_MARK.length : 0;
  const end = isKv ? findRequestEnd(data) : stable.length;
  fillMark(data, id, crc32c(stable, id.hash2 >>> 0, start, end));
  const hash = hashBytes(stable, id.hash3, start, end);
  // The key of 0.7.0 omits a lease's ID even if the client chose it.
  const leaseId =
    request.kind === "leaseGrant" && request.message.isIdGenerated !== true
      ? request.message.ID
      : 0n;
  setFingerprint(data, leaseId === 0n ? hash : mixId(hash, leaseId));
  return data;
}

/** A KV request precedes its header. */
function findRequestEnd(data: Uint8Array): number {
  const reader = new BinaryReader(data);
  reader.pos = EMPTY_MARK.length;
  reader.skip(reader.tag());
  return reader.pos;
}

/** The receiving member may choose a lease's ID and a password's salt. */
function encodeStableParts({ kind, message }: RaftRequest): Uint8Array {
  const chosen = kind === "leaseGrant" ? { ID: 0n } : { hashedPassword: "" };
  const stable = { kind, message: { ...message, ...chosen }, caller: ANONYMOUS };
  return encodeRaftRequest(0n, stable as RaftRequest);
}

/** Is independent of the CRC-32C in the key. Members of all releases must compute the same result. */
function hashBytes(bytes: Uint8Array, seed: number, start: number, end: number): number {
  const mixedEnd = Math.min(end, start + MIXED_BYTES_MAX);
  let hash = mix32(seed, end - start);
  let offset = start;
  for (; offset + 4 <= mixedEnd; offset += 4) hash = mix32(hash, getInt32(bytes, offset));
  for (; offset < mixedEnd; offset++) hash = mix32(hash, bytes[offset]!);
  return offset < end ? mix32(hash, crc32(bytes.subarray(offset, end))) : hash;
}

function mixId(hash: number, id: bigint): number {
  return mix32(mix32(hash, Number(id >> 32n)), Number(BigInt.asIntN(32, id)));
}

/** Returns the no-op that the leader appends in place of a marked proposal. That of an expired ID has no epoch. */
export function encodeDeclined(data: Uint8Array, isExpired: boolean): Buffer {
  const mark = data.subarray(0, WRITE_MARK_BYTES);
  const declined = encodeRaftRequest(decodeRaftRequest(data).id, NOOP, mark);
  if (isExpired) clearEpoch(declined);
  return declined;
}
