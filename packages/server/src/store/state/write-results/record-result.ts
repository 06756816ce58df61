/**
 * Records the result of a write that has an ID, and repeats it for a later attempt.
 *
 *   detail := result  [fingerprint:u32  0xff]
 *   result := ""                       a put, as 0.7.0 records it
 *           | outcome:u8  varint*      the summary of a KV request, or the ID and TTL of a lease
 *           | outcome:u8  text         the hash of a password
 *           | outcome:u8  code  text   a rejection
 *
 * No result ends in 0xff. Release 0.7.0 ignores the fingerprint and the hash.
 */
import {
  BinaryReader,
  BinaryWriter,
  type DeleteRangeResponse,
  EtcdError,
  EtcdErrors,
  isError,
  LeaseGrantResponse,
  ResponseHeader,
  type TxnRequest,
  WRITE_HAD_NO_EFFECT,
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import { intersection } from "../../history/segments/key-ranges.ts";
import { putUint32 } from "../../../base/lib/bytes.ts";
import { mix32, reusedIdError } from "../../../base/lib/write-id.ts";
import { readRangeSync } from "../../mvcc/range/range-reader.ts";
import type { RangePlan } from "../../mvcc/range/range.ts";
import { ResponseUnavailableError } from "../../mvcc/records/corrupt-records.ts";
import { toDeleteTxn, toPutTxn, type TxnResult } from "../../mvcc/txn/apply-txn.ts";
import {
  getOldestRevision,
  RepeatedResponse,
  summarizeTxn,
} from "../../mvcc/txn/repeated-response.ts";
import { PendingResponse } from "../../mvcc/txn/response-reads.ts";
import type { EmptyResponse } from "../apply.ts";
import { authorize } from "../entry-kinds.ts";
import type { ApplyResponse, RaftRequest } from "../raft-request.ts";
import type { StateMachine } from "../state-machine.ts";
import { DETAIL_BYTES_MAX, type WriteResult } from "./result-table.ts";
import { getInt32, readFingerprint, readMarkPosition } from "./write-mark.ts";

const Outcome = { unchanged: 0, changed: 1, rejected: 2 } as const;
/** The detail for which an empty one stands: a change in the success branch. */
const PUT_DETAIL = Uint8Array.of(Outcome.changed, 1);
const MESSAGE_CHARS_MAX = 1024;
/** A bcrypt hash takes 80 characters in base64, but a client can supply a longer one. */
export const HASH_CHARS_MAX = 256;
const FINGERPRINT_BYTES = 5;
const FINGERPRINT_END = 0xff;
/** Reused buffers, because the table copies each detail. */
const trailer = Uint8Array.of(0, 0, 0, 0, FINGERPRINT_END);
const putDetail = Uint8Array.of(...PUT_DETAIL, ...trailer);

const writer = new BinaryWriter();
const writeNumber = (value: number): void => writer.uint64Number(value);

type KvRequest = Extract<RaftRequest, { kind: "put" | "deleteRange" | "txn" }>;

/** The response to a request with a password. A fingerprint of a password would be a fast way to test guesses. */
export interface PasswordResponse extends EmptyResponse {
  /** Present if the response is that of an earlier attempt: the start of its `hashedPassword`, for the caller to verify. */
  readonly earlierHash?: string;
}

export interface AppliedWrite {
  /** The entry, with its write mark. */
  readonly data: Uint8Array;
  readonly request: RaftRequest;
  readonly revisionBefore: number;
}

/** Call while the entry is being applied. Returns false if another attempt may still be applied. */
export function recordResult(
  { store, writeResults, applied }: StateMachine,
  { data, request, revisionBefore }: AppliedWrite,
  outcome: ApplyResponse | EtcdError,
): boolean {
  const revision = store.currentRevision;
  let detail: Uint8Array = PUT_DETAIL;
  if (outcome instanceof EtcdError) {
    // This depends on the attempt, and members and clients repeat the request as it is.
    if (outcome.is(EtcdErrors.authOldRevision)) return false;
    detail = encodeRejection(outcome);
  } else if (request.kind !== "put") {
    const changedAt = revision > revisionBefore ? revision : undefined;
    detail = encodeSummary(request, outcome, changedAt !== undefined);
    if (detail.length > DETAIL_BYTES_MAX - FINGERPRINT_BYTES) {
      detail = encodeRejection(lostResponse(changedAt, new Error("it has too many operations")));
    }
  }
  detail = withFingerprint(detail, readFingerprint(data));
  writeResults.add(data, applied.index + 1, { userHash: hashUser(request), revision, detail });
  return true;
}

/** `result` is `PUT_DETAIL`, or the content of `writer`. */
function withFingerprint(result: Uint8Array, fingerprint: number | undefined): Uint8Array {
  if (fingerprint === undefined) return result;
  if (result === PUT_DETAIL) {
    putUint32(putDetail, PUT_DETAIL.length, fingerprint);
    return putDetail;
  }
  putUint32(trailer, 0, fingerprint);
  writer.raw(trailer);
  return writer.view();
}

function encodeRejection({ code, message }: EtcdError): Uint8Array {
  writer.reset();
  writer.byte(Outcome.rejected);
  writer.uint32(code);
  writer.string(message.slice(0, MESSAGE_CHARS_MAX));
  return writer.view();
}

function encodeSummary(
  { kind, message }: RaftRequest,
  response: ApplyResponse,
  hasChanged: boolean,
): Uint8Array {
  writer.reset();
  writer.byte(hasChanged ? Outcome.changed : Outcome.unchanged);
  if (kind === "deleteRange" && message.rangeEnd.length === 0) {
    writeNumber(1);
    writeNumber((response as DeleteRangeResponse).deleted);
  } else if (kind === "deleteRange" || kind === "txn") {
    const result = response as TxnResult;
    summarizeTxn(result instanceof PendingResponse ? result.response : result, writeNumber);
  } else if (kind === "leaseGrant") {
    const { ID, TTL } = response as LeaseGrantResponse;
    writer.bigint(ID);
    writer.int64Number(TTL);
  } else if ("hashedPassword" in message) {
    writer.string(message.hashedPassword.slice(0, HASH_CHARS_MAX));
  }
  return writer.view();
}

/**
 * Returns or throws the result of an earlier attempt. Call while applying `declined`, the no-op that replaced `proposed`,
 * which encodes `request`.
 */
export function repeatResult(
  state: StateMachine,
  declined: Uint8Array,
  proposed: Uint8Array,
  request: RaftRequest,
): ApplyResponse {
  const { auth, writeResults } = state;
  if (auth.isEnabled) authorize(state, request);
  const result = writeResults.find(declined);
  // The leader has seen an earlier attempt, and only this rejection leaves no record.
  if (result === undefined && writeResults.covers(readMarkPosition(declined))) {
    throw EtcdError.from(EtcdErrors.authOldRevision);
  }
  if (result?.userHash !== hashUser(request)) throw EtcdError.from(WRITE_ID_EXPIRED);
  let { detail } = result;
  if (detail.at(-1) === FINGERPRINT_END) {
    const end = detail.length - FINGERPRINT_BYTES;
    if (getInt32(detail, end) !== readFingerprint(proposed)) throw reusedIdError();
    detail = detail.subarray(0, end);
  }
  try {
    return decodeResult(state, request, { ...result, detail });
  } catch (error) {
    request.caller.call?.writeAttempt?.onRecordedError();
    throw error;
  }
}

function decodeResult(
  state: StateMachine,
  request: RaftRequest,
  { revision, detail }: WriteResult,
): ApplyResponse | PasswordResponse {
  const reader = new BinaryReader(detail.length === 0 ? PUT_DETAIL : detail);
  const outcome = reader.uint32();
  if (outcome === Outcome.rejected) throw new EtcdError(reader.uint32(), reader.string());
  const { kind } = request;
  if (kind === "put" || kind === "deleteRange" || kind === "txn") {
    const changedAt = outcome === Outcome.changed ? revision : undefined;
    try {
      return rebuildResponse(state, request, { revision, changedAt }, reader);
    } catch (error) {
      // Without a fingerprint, the result may be that of another request, so the summary may not fit either.
      throw isError(error) ? lostResponse(changedAt, error) : error;
    }
  }
  const header = ResponseHeader.create({ revision });
  if (kind === "compaction") return { header, removed: state.store.compacted };
  if (kind !== "leaseGrant") {
    return reader.pos < reader.end ? { header, earlierHash: reader.string() } : { header };
  }
  return LeaseGrantResponse.create({ header, ID: reader.int64(), TTL: reader.int64Number() });
}

function rebuildResponse(
  state: StateMachine,
  request: KvRequest,
  { revision, changedAt }: { revision: number; changedAt: number | undefined },
  summary: BinaryReader,
): ApplyResponse {
  const { kind, message } = request;
  const store = state.store.state;
  const beginRevision = changedAt === undefined ? revision : revision - 1;
  const { response, reads } = new RepeatedResponse(store, toTxn(request), beginRevision, () =>
    summary.uint64Number(),
  );
  if (reads.plans.some((plan) => mayBePurged(state, plan))) throw new Error("a key was purged");
  if (kind === "txn" || (kind === "deleteRange" && message.rangeEnd.length > 0)) {
    return reads.isNeeded ? new PendingResponse(store, response, reads, changedAt) : response;
  }
  reads.assign(reads.plans.map((plan) => readRangeSync(store, plan)));
  const { responsePut, responseDeleteRange } = response.responses[0]!;
  return responsePut ?? responseDeleteRange;
}

function toTxn({ kind, message }: KvRequest): TxnRequest {
  if (kind === "txn") return message;
  return kind === "put" ? toPutTxn(message) : toDeleteTxn(message);
}

/** A purged version stays in the store until a compaction removes it. */
function mayBePurged({ purges }: StateMachine, plan: RangePlan): boolean {
  return purges.all.some(
    (purge) =>
      purge.revision > getOldestRevision(plan) && intersection(purge, plan.range) !== undefined,
  );
}

function lostResponse(changedAt: number | undefined, cause: Error): EtcdError {
  return changedAt === undefined
    ? EtcdError.from(WRITE_HAD_NO_EFFECT)
    : new ResponseUnavailableError(changedAt, cause);
}

function hashUser({ caller: { user } }: RaftRequest): number {
  let hash = user.length;
  for (let offset = 0; offset < user.length; offset++) hash = mix32(hash, user.charCodeAt(offset));
  return hash;
}
