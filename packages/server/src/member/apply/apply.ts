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
  type DeleteRangeResponse,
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
import type { Caller } from "../../auth/caller.ts";
import { applyDeleteRange, applyPut } from "../../mvcc/txn/apply-kv.ts";
import { applyTxn } from "../../mvcc/txn/apply-txn.ts";
import { toKeyInterval } from "../../mvcc/key-interval.ts";
import { IncrementalDelete } from "../../mvcc/txn/incremental-delete.ts";
import {
  type ApplyResponse,
  authorize,
  type CompactionResult,
  type PurgeResult,
} from "../entry-kinds.ts";
import type { RaftRequest } from "../raft-request.ts";
import { applyAuthChange } from "./apply-auth.ts";
import { hasPut } from "./quota.ts";
import type { AcceptedCommit } from "./restore-store.ts";
import type { StateMachine } from "./state-machine.ts";

const NO_RANGE_END = new Uint8Array(0);

/**
 * Applies one request. Throws an EtcdError, leaving the state unchanged, if the request is rejected. `isLocal` means
 * that a client of this member is waiting for the response. If an `IncrementalDelete` is returned, the caller must run
 * and finish it before applying anything else. The same holds for the store switch of an `AcceptedCommit`.
 */
export function applyRequest(
  state: StateMachine,
  request: RaftRequest,
  isLocal: boolean,
): ApplyResponse | IncrementalDelete | AcceptedCommit {
  if (state.auth.isEnabled) authorize(state, request);
  switch (request.kind) {
    case "put":
      return handlePut(state, request.message);
    case "txn":
      return handleTxn(state, request.message, isLocal);
    case "deleteRange":
      return handleDeleteRange(state, request.message, isLocal);
    case "leaseGrant":
      return handleLeaseGrant(state, request.message, request.caller);
    case "leaseRevoke":
      return handleLeaseRevoke(state, request.message);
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

function handlePut(state: StateMachine, request: PutRequest): ApplyResponse {
  checkCorruptAlarm(state);
  checkNoSpaceAlarm(state);
  return applyPut(state.store, request, state.lessor);
}

function handleTxn(state: StateMachine, request: TxnRequest, isLocal: boolean): ApplyResponse {
  checkCorruptAlarm(state);
  if (hasPut(request)) checkNoSpaceAlarm(state);
  return applyTxn(state.store, request, {
    leases: state.lessor,
    skipRanges: !isLocal,
  });
}

function handleDeleteRange(
  state: StateMachine,
  request: DeleteRangeRequest,
  isLocal: boolean,
): DeleteRangeResponse | IncrementalDelete {
  checkCorruptAlarm(state);
  const { store, clock, longDeleteKeysMin: keysMin } = state;
  // Only the member that responds to the client needs the deleted values.
  const effective = isLocal || !request.prevKv ? request : { ...request, prevKv: false };
  return (
    IncrementalDelete.tryBegin(store, effective, { clock, keysMin }) ??
    applyDeleteRange(store, effective)
  );
}

function handleCompaction(state: StateMachine, request: CompactionRequest): CompactionResult {
  checkCorruptAlarm(state);
  const removed = state.store.compact(request.revision);
  return { header: header(state), removed };
}

/**
 * Removes all overwritten and deleted versions in the range from the history. Those that are still in the store are
 * left out of the archive when they are compacted.
 */
function handlePurge(state: StateMachine, { key, rangeEnd }: PurgeRequest): PurgeResult {
  checkCorruptAlarm(state);
  const revision = state.store.currentRevision;
  const { start, end } = toKeyInterval(key, rangeEnd);
  const record = { start, end, revision };
  const earlier = state.purges.all;
  state.purges.add(record);
  const removed = state.archive?.purge(record, state.store.state) ?? Promise.resolve(0);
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

/** Revokes the lease and deletes its keys, in order and in a single revision. */
function handleLeaseRevoke(state: StateMachine, request: LeaseRevokeRequest): LeaseRevokeResponse {
  checkCorruptAlarm(state);
  const keys = state.lessor.revoke(request.ID);
  if (keys.length > 0) {
    const write = state.store.beginWrite();
    for (const key of keys) write.deleteRange(toKeyInterval(key, NO_RANGE_END));
    write.end();
  }
  return LeaseRevokeResponse.create({ header: header(state) });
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
