/** Encodes the entries that have a write mark. */
import { BinaryReader } from "@kvorum/proto";
import { ANONYMOUS } from "../../auth/caller.ts";
import { crc32c } from "../../lib/crc32c.ts";
import type { WriteId } from "../../lib/write-id.ts";
import { decodeRaftRequest, encodeRaftRequest, type RaftRequest } from "../raft-request.ts";
import { clearEpoch, EMPTY_MARK, fillMark, WRITE_MARK_BYTES } from "./write-mark.ts";

const NOOP: RaftRequest = { kind: "noop", message: {}, caller: ANONYMOUS };

export function encodeMarkedRequest(requestId: bigint, request: RaftRequest, id: WriteId): Buffer {
  const data = encodeRaftRequest(requestId, request, EMPTY_MARK);
  fillMark(data, id, hashRequest(request, data, id.hash2 >>> 0));
  return data;
}

/** Covers only the parts that are the same in every attempt. The seed is not stored, so the hash reveals no value. */
function hashRequest({ kind, message }: RaftRequest, data: Uint8Array, seed: number): number {
  if (kind === "put" || kind === "deleteRange" || kind === "txn") {
    // These requests precede their header.
    const reader = new BinaryReader(data);
    reader.pos = WRITE_MARK_BYTES;
    reader.skip(reader.tag());
    return crc32c(data, seed, WRITE_MARK_BYTES, reader.pos);
  }
  // The receiving member may choose a lease's ID and a password's salt.
  const chosen = kind === "leaseGrant" ? { ID: 0n } : { hashedPassword: "" };
  const stable = { kind, message: { ...message, ...chosen }, caller: ANONYMOUS };
  return crc32c(encodeRaftRequest(0n, stable as RaftRequest), seed);
}

/** Returns the no-op that the leader appends in place of a marked proposal. That of an expired ID has no epoch. */
export function encodeDeclined(data: Uint8Array, isExpired: boolean): Buffer {
  const mark = data.subarray(0, WRITE_MARK_BYTES);
  const declined = encodeRaftRequest(decodeRaftRequest(data).id, NOOP, mark);
  if (isExpired) clearEpoch(declined);
  return declined;
}
