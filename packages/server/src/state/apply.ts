/**
 * Applies log entries to the state machine. Applying is deterministic: it reads only the entry and the
 * replicated state, so every member gets the same result, including errors.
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
import {
  type ApplyResponse,
  authorize,
  type CompactionResult,
  type PurgeResult,
} from "./entry-kinds.ts";
import type { RaftRequest } from "./raft-request.ts";
import { applyAuthChange } from "./apply-auth.ts";
import { hasPut } from "./quota.ts";
import type { AcceptedCommit } from "./restore-store.ts";
import type { StateMachine } from "./state-machine.ts";

/**
 * Applies one request. Throws an EtcdError, leaving the state unchanged, if the request is rejected. `isLocal` means
 * that a client of this member is waiting for the response. If a `LongWrite` is returned, the caller must run
 * and finish it before applying anything else. The same holds for the store switch of an `AcceptedCommit`.
 */
export function applyRequest(
  state: StateMachine,
  request: RaftRequest,
  isLocal: boolean,
): ApplyResponse | LongWrite<ApplyResponse> | AcceptedCommit {
  if (state.auth.isEnabled) authorize(state, request);
  switch (request.kind) {
    case "put":
      return handlePut(state, request.message, isLocal);
    case "txn":
      return handleTxn(state, request.message, isLocal);
    case "deleteRange":
      return handleDeleteRange(state, request.message, isLocal);
    case "leaseGrant":
      return handleLeaseGrant(state, request.message, request.caller);
    case "leaseRevoke":
      return handleLeaseRevoke(state, request.message, request.caller);
    case "compaction":
      return handleCompaction(state, request.message);
    case "historyPurge":
      return handlePurge(state, request.message);
    case "invitation":
      state.invitations.change(
        request.message,
        (id) => state.cluster.member(id)?.isLearner === true,
      );
      return { header: header(state) };
    case "settingsChange":
      state.settings.change(request.message);
      state.backup.changeSettings(request.message);
      return { header: header(state) };
    case "backup":
      return state.backup.change(request.message, state.applied.index + 1, request.timeMs ?? 0);
    case "liveRestore":
      return state.restores.step(request.message);
    case "alarm":
      return handleAlarm(state, request.message);
    case "clusterVersionSet":
      state.cluster.setVersion(request.message.ver);
      return undefined;
    case "clusterMemberAttrSet":
      return setAttributes(state, request.message);
    case "leaseCheckpoint":
      return checkpointLeases(state, request.message);
    default:
      applyAuthChange(state, request);
      return { header: header(state) };
  }
}

function setAttributes(state: StateMachine, request: ClusterMemberAttrSetRequest): undefined {
  const { memberID, memberAttributes, release, capabilities, restartsLogHash } = request;
  const build = {
    ...(release !== "" && { release }),
    ...(capabilities.length > 0 && { capabilities }),
  };
  const attributes = memberAttributes && {
    name: memberAttributes.name,
    clientURLs: memberAttributes.clientUrls,
  };
  state.cluster.setAttributes(memberID, { ...attributes, ...build });
  if (restartsLogHash) state.logHash.restart(state.applied.index + 1);
}

function checkpointLeases(state: StateMachine, { checkpoints }: LeaseCheckpointRequest): undefined {
  for (const { ID, remainingTTL } of checkpoints) state.lessor.checkpoint(ID, remainingTTL);
}

function handlePut(state: StateMachine, request: PutRequest, isLocal: boolean): ApplyResponse {
  checkCorruptAlarm(state);
  checkNoSpaceAlarm(state);
  return applyPut(state.store, withoutUnusedRead(request, isLocal), state.lessor);
}

function handleTxn(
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
function handleDeleteRange(
  state: StateMachine,
  request: DeleteRangeRequest,
  isLocal: boolean,
): ApplyResponse | LongWrite<TxnResult> {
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

function handleCompaction(state: StateMachine, request: CompactionRequest): CompactionResult {
  checkCorruptAlarm(state);
  const removed = state.store.compact(request.revision);
  return { header: header(state), removed };
}

/**
 * Removes all overwritten and deleted versions in the range from the history. Those that are still in the store are
 * left out of the segments when they are compacted.
 */
function handlePurge(state: StateMachine, { key, rangeEnd }: PurgeRequest): PurgeResult {
  checkCorruptAlarm(state);
  const revision = state.store.currentRevision;
  const { start, end } = toKeyInterval(key, rangeEnd);
  const record = { start, end, revision };
  const earlier = state.purges.all;
  state.purges.add(record);
  const removed = state.history?.purge(record, state.store.state) ?? Promise.resolve(0);
  return { header: header(state), removed, purge: record, earlier };
}

function handleLeaseGrant(
  state: StateMachine,
  request: LeaseGrantRequest,
  caller: Caller,
): LeaseGrantResponse {
  checkCorruptAlarm(state);
  checkNoSpaceAlarm(state);
  const lease = state.lessor.grant(request.ID, request.TTL, caller);
  return LeaseGrantResponse.create({ header: header(state), ID: lease.id, TTL: lease.ttlSeconds });
}

/** Revokes the lease and deletes its keys, in order and in a single revision. No protection stops an expiry. */
function handleLeaseRevoke(
  state: StateMachine,
  { ID }: LeaseRevokeRequest,
  caller: Caller,
): LeaseRevokeResponse | LongWrite<LeaseRevokeResponse> {
  checkCorruptAlarm(state);
  const { store, lessor } = state;
  if (!lessor.has(ID)) throw EtcdError.from(EtcdErrors.leaseNotFound);
  return startWrite(state, false, function* (options): Preparation<LeaseRevokeResponse> {
    const effective = isMember(caller) ? { ...options, protections: [] } : options;
    const commit = yield* prepareDeleteKeys(store, lessor.keysOf(ID), effective, () =>
      lessor.revoke(ID),
    );
    return () => {
      commit();
      return LeaseRevokeResponse.create({ header: header(state) });
    };
  });
}

function handleAlarm(state: StateMachine, request: AlarmRequest): AlarmResponse {
  const { action, memberID, alarm: type } = request;
  const response = AlarmResponse.create({ header: header(state) });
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

function header(state: StateMachine): ResponseHeader {
  return ResponseHeader.create({ revision: state.store.currentRevision });
}

function checkCorruptAlarm(state: StateMachine): void {
  if (state.alarms.isActive(AlarmType.CORRUPT)) throw EtcdError.from(EtcdErrors.corrupt);
}

function checkNoSpaceAlarm(state: StateMachine): void {
  if (state.alarms.isActive(AlarmType.NOSPACE)) throw EtcdError.from(EtcdErrors.noSpace);
}
