/**
 * Applies the entries that need more than their row in `entry-kinds.ts`. Applying is deterministic: it reads only the
 * entry and the replicated state, so every member gets the same result, including errors.
 */
import {
  AlarmRequest_AlarmAction,
  AlarmResponse,
  type AlarmRequest,
  AlarmType,
  type ClusterMemberAttrSetRequest,
  type CompactionRequest,
  type DeleteRangeRequest,
  EtcdError,
  EtcdErrors,
  type LeaseCheckpointRequest,
  LeaseGrantResponse,
  type LeaseGrantRequest,
  type LeaseRevokeRequest,
  LeaseRevokeResponse,
  type PurgeRequest,
  type PutRequest,
  ResponseHeader,
  type TxnRequest,
  type DeleteRangeResponse,
  type PutResponse,
} from "@kvorum/proto";
import { type Caller, isMember } from "../auth/caller.ts";
import { applyDeleteRange, applyPut } from "../mvcc/txn/apply-kv.ts";
import {
  prepareDeleteKeys,
  prepareTxn,
  toDeleteTxn,
  type TxnResult,
  type WriteOptions,
} from "../mvcc/txn/apply-txn.ts";
import { toKeyInterval } from "../mvcc/key-interval.ts";
import { LongWrite, type Preparation } from "../mvcc/txn/long-write.ts";
import type { Purge } from "../history/segments/purges.ts";
import { hasPut } from "./quota.ts";
import type { StateMachine } from "./state-machine.ts";

export interface EmptyResponse {
  readonly header: ResponseHeader;
}

/** The result of a compaction, which is returned before the revisions are removed in the background. */
export interface CompactionResult {
  readonly header: ResponseHeader;
  /** Resolves when the compacted revisions are removed from the store. */
  readonly removed: Promise<void>;
}

/** The result of a purge. The member responds once `removed` has resolved. */
export interface PurgeResult {
  readonly header: ResponseHeader;
  /** Resolves to the number of removed versions, once they are gone from this member's disk. */
  readonly removed: Promise<number>;
  readonly purge: Purge;
  /** Earlier purges, which had already hidden some versions. */
  readonly earlier: readonly Purge[];
}

export function setAttributes(
  state: StateMachine,
  request: ClusterMemberAttrSetRequest,
): undefined {
  const { memberID, memberAttributes, release, capabilities, restartsLogHash } = request;
  const build = {
    ...(release !== "" && { release }),
    ...(capabilities.length > 0 && { capabilities }),
  };
  const attributes = memberAttributes && {
    name: memberAttributes.name,
    clientURLs: memberAttributes.clientUrls,
  };
  // A member that returns from an earlier release has missed the entry at which the others stopped their grant logs.
  const wasSupported = state.cluster.allServingSupport("grant-log");
  state.cluster.setAttributes(memberID, { ...attributes, ...build });
  if (!wasSupported || !state.cluster.allServingSupport("grant-log")) state.grants.stop();
  if (restartsLogHash) state.logHash.restart(state.applied.index + 1);
  const { finalizedMembers } = request;
  // Only a shadow member has kept a backup record until now, and the members must agree on it.
  if (finalizedMembers.length > 0 && state.cluster.finalizeMigration(finalizedMembers)) {
    state.backup.reset();
  }
}

export function checkpointLeases(
  state: StateMachine,
  { checkpoints }: LeaseCheckpointRequest,
): undefined {
  for (const { ID, remainingTTL } of checkpoints) state.lessor.checkpoint(ID, remainingTTL);
}

export function handlePut(state: StateMachine, request: PutRequest, isLocal: boolean): PutResponse {
  checkCorruptAlarm(state);
  checkNoSpaceAlarm(state);
  return applyPut(state.store, withoutUnusedRead(request, isLocal), state.lessor);
}

export function handleTxn(
  state: StateMachine,
  request: TxnRequest,
  isLocal: boolean,
): TxnResult | LongWrite<TxnResult> {
  checkCorruptAlarm(state);
  if (hasPut(request)) checkNoSpaceAlarm(state);
  state.store.counts.txns += 1;
  return startWrite(state, isLocal, (options) => prepareTxn(state.store, request, options));
}

/** The result for a range of keys is that of a transaction with this one operation. */
export function handleDeleteRange(
  state: StateMachine,
  request: DeleteRangeRequest,
  isLocal: boolean,
): DeleteRangeResponse | TxnResult | LongWrite<TxnResult> {
  checkCorruptAlarm(state);
  const { store } = state;
  if (request.rangeEnd.length > 0) {
    return startWrite(state, isLocal, (options) =>
      prepareTxn(store, toDeleteTxn(request), options),
    );
  }
  return applyDeleteRange(store, withoutUnusedRead(request, isLocal));
}

/** Only the member that responds to the client needs the previous value. */
function withoutUnusedRead<T extends { prevKv: boolean }>(request: T, isLocal: boolean): T {
  return isLocal || !request.prevKv ? request : { ...request, prevKv: false };
}

function startWrite<T>(
  state: StateMachine,
  needsResponse: boolean,
  prepare: (options: WriteOptions) => Preparation<T>,
): T | LongWrite<T> {
  const { store, clock, lessor: leases, longDeleteKeysMin: keysMin } = state;
  const protections = state.protections.all;
  return LongWrite.start(
    store,
    (meter) => prepare({ leases, protections, needsResponse, keysMin, meter }),
    { clock, keysMin },
  );
}

export function handleCompaction(
  state: StateMachine,
  request: CompactionRequest,
): CompactionResult {
  checkCorruptAlarm(state);
  const removed = state.store.compact(request.revision);
  return { header: currentHeader(state), removed };
}

/**
 * Removes all overwritten and deleted versions in the range from the history. Those that are still in the store are
 * left out of the segments when they are compacted.
 */
export function handlePurge(state: StateMachine, { key, rangeEnd }: PurgeRequest): PurgeResult {
  checkCorruptAlarm(state);
  const revision = state.store.currentRevision;
  const { start, end } = toKeyInterval(key, rangeEnd);
  const record = { start, end, revision };
  const earlier = state.purges.all;
  state.purges.add(record);
  const removed = state.history?.purge(record, state.store.state) ?? Promise.resolve(0);
  return { header: currentHeader(state), removed, purge: record, earlier };
}

export function handleLeaseGrant(
  state: StateMachine,
  request: LeaseGrantRequest,
  caller: Caller,
): LeaseGrantResponse {
  checkCorruptAlarm(state);
  checkNoSpaceAlarm(state);
  const lease = state.lessor.grant(request.ID, request.TTL, caller);
  return LeaseGrantResponse.create({
    header: currentHeader(state),
    ID: lease.id,
    TTL: lease.ttlSeconds,
  });
}

/** Revokes the lease and deletes its keys, in order and in a single revision. No protection stops an expiry. */
export function handleLeaseRevoke(
  state: StateMachine,
  { ID }: LeaseRevokeRequest,
  caller: Caller,
): LeaseRevokeResponse | LongWrite<LeaseRevokeResponse> {
  checkCorruptAlarm(state);
  const { store, lessor } = state;
  if (!lessor.has(ID)) throw EtcdError.from(EtcdErrors.leaseNotFound);
  const needsResponse = false;
  return startWrite(state, needsResponse, function* (options): Preparation<LeaseRevokeResponse> {
    const effective = isMember(caller) ? { ...options, protections: [] } : options;
    const commit = yield* prepareDeleteKeys(store, lessor.keysOf(ID), effective, () =>
      lessor.revoke(ID),
    );
    return () => {
      commit();
      return LeaseRevokeResponse.create({ header: currentHeader(state) });
    };
  });
}

export function handleAlarm(state: StateMachine, request: AlarmRequest): AlarmResponse {
  const { action, memberID, alarm: type } = request;
  const response = AlarmResponse.create({ header: currentHeader(state) });
  switch (action) {
    case AlarmRequest_AlarmAction.GET:
      response.alarms = state.alarms.list(type);
      break;
    case AlarmRequest_AlarmAction.ACTIVATE:
      if (type !== AlarmType.NONE) response.alarms = [state.alarms.activate(memberID, type)];
      break;
    case AlarmRequest_AlarmAction.DEACTIVATE: {
      const cleared = state.alarms.deactivate(memberID, type);
      if (cleared !== undefined) response.alarms = [cleared];
      break;
    }
    default:
      break;
  }
  return response;
}

export function emptyResponse(state: StateMachine): EmptyResponse {
  return { header: currentHeader(state) };
}

export function currentHeader(state: StateMachine): ResponseHeader {
  return ResponseHeader.create({ revision: state.store.currentRevision });
}

function checkCorruptAlarm(state: StateMachine): void {
  if (state.alarms.isActive(AlarmType.CORRUPT)) throw EtcdError.from(EtcdErrors.corrupt);
}

function checkNoSpaceAlarm(state: StateMachine): void {
  if (state.alarms.isActive(AlarmType.NOSPACE)) throw EtcdError.from(EtcdErrors.noSpace);
}
