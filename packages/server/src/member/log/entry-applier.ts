import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { isMember } from "../../store/auth/caller.ts";
import type { Log } from "../../base/env/env.ts";
import { fail } from "../../base/lib/assert.ts";
import { decodeMemberChange, toChangeKind } from "../../store/membership/member-change.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { CorruptRecordError, formatVersions } from "../../store/mvcc/records/corrupt-records.ts";
import { LongWrite } from "../../store/mvcc/txn/long-write.ts";
import { decodeConfChangeV1 } from "../../consensus/raft/codec.ts";
import type {
  ConfChange,
  ConfState,
  Entry,
  SnapshotMetadata,
} from "../../consensus/raft/messages.ts";
import type { PendingProposal, Proposals } from "./proposals.ts";
import { applyRequest, getRequiredCapability } from "../../store/state/entry-kinds.ts";
import type { Transport } from "../interfaces.ts";
import {
  type ApplyResponse,
  decodeRaftRequest,
  type RaftRequest,
} from "../../store/state/raft-request.ts";
import { type LongApply, afterFinish } from "./apply-queue.ts";
import { CannotApplyError } from "../../store/state/cannot-apply-error.ts";
import { AcceptedCommit } from "../../store/state/restore-store.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import { prepareEpochUpdate } from "../../store/state/write-results/epochs.ts";
import { recordResult, repeatResult } from "../../store/state/write-results/record-result.ts";
import { hasWriteMark } from "../../store/state/write-results/write-mark.ts";
import type { ClusterRules } from "../cluster-rules.ts";

type Outcome = ApplyResponse | LongWrite<ApplyResponse> | AcceptedCommit;

/** The owner of the second store that a live restore builds. */
export interface StoreSwitch {
  /** True while that store is being built. */
  readonly isStaging: () => boolean;
  /** Replaces the store with that of a live restore, which is at the position `applied`. */
  readonly switchStore: (
    accepted: AcceptedCommit,
    request: RaftRequest,
    applied: SnapshotMetadata,
  ) => Promise<void>;
}

export interface EntryApplierOptions {
  readonly memberId: bigint;
  readonly state: StateMachine;
  readonly proposals: Proposals;
  readonly transport: Transport;
  readonly learnersMax: number;
  readonly log: Log;
  /** Applies a membership change to Raft and returns the resulting configuration. */
  readonly applyConfChange: (change: ConfChange) => ConfState;
  readonly onRemoved: () => void;
  readonly storeSwitch: Pick<StoreSwitch, "switchStore">;
  readonly rules: ClusterRules;
}

/**
 * Applies one committed entry, and responds to the client that waits for it on this member.
 *
 * A put takes `apply`, `#applyNormal`, `#applyRequest` and `#settle`. The methods after those are for other kinds of entries.
 *
 * The outcome of an entry depends only on the entry and the replicated state. Whether this member has a `pending` proposal
 * decides only who hears the outcome. An `EtcdError` is an outcome like any other, since every member gets the same one.
 * Any other error is local, and ends the member before the applied index passes the entry.
 */
export class EntryApplier {
  readonly #options: EntryApplierOptions;

  constructor(options: EntryApplierOptions) {
    this.#options = options;
  }

  /** Call once per entry, in order, and only after any long apply has finished. */
  apply(entry: Entry): LongApply | undefined {
    const { state } = this.#options;
    const { index, term } = entry;
    let { confState } = state.applied;
    let longApply: LongApply | undefined;
    if (index !== state.applied.index + 1) fail(`apply ${index} after ${state.applied.index}`);
    if (entry.type === "EntryConfChange") confState = this.#applyMemberChange(entry);
    else if (entry.data.length > 0) longApply = this.#applyNormal(entry);
    if (entry.type === "EntryConfChangeV2") fail(`entry ${index} is a joint membership change`);
    const applied = { index, term, confState };
    if (longApply === undefined) {
      state.setApplied(applied, entry);
      return undefined;
    }
    return afterFinish(longApply, () => state.setApplied(applied, entry));
  }

  #applyNormal(entry: Entry): LongApply | undefined {
    const { index, data } = entry;
    const { proposals, rules } = this.#options;
    // Skip decoding if the entry was proposed locally and still has the same data buffer.
    const local = proposals.findByData(data);
    if (local?.request !== undefined) {
      return this.#applyRequest(local.id, local.request, local, entry);
    }
    const { id, request } = decodeRaftRequest(data);
    if (request === undefined) throw CannotApplyError.unknownKind(index);
    const convert = rules.prepareApply(id, request, data.length);
    if (convert !== undefined) return this.#applyConverted(id, convert, entry);
    const pending = proposals.findById(id, data, request.caller);
    if (request.kind === "noop" && hasWriteMark(data)) return this.#repeat(pending, data);
    return this.#applyRequest(id, request, pending, entry);
  }

  /** `pending` is the local proposal waiting for the response, if any. */
  #applyRequest(
    id: bigint,
    request: RaftRequest,
    pending: PendingProposal | undefined,
    entry: Entry,
  ): LongApply | undefined {
    const { state, rules } = this.#options;
    const substitute = rules.findSubstitute(request);
    if (substitute !== undefined) return this.#applySubstitute(id, substitute, pending, entry);
    recordClusterFacts(state, id, request);
    const isLocal = pending !== undefined;
    const apply = (): Outcome => applyRequest(state, request, isLocal);
    // A put's cost does not depend on the data, so it is not worth two clock readings.
    const measured =
      request.kind === "put" ? apply : () => state.scheduler.measure(request.caller, apply);
    const updateEpoch = prepareEpochUpdate(state, id, request);
    const rest = this.#settle(entry, request, pending, measured);
    updateEpoch?.();
    if (rest instanceof LongWrite) return this.#applyLong(rest, entry, request, pending);
    return rest && this.#commitRestore(rest, request, pending, entry.term);
  }

  /** Responds with the outcome of `apply`, unless it returns work that remains to be done. */
  #settle(
    { data }: Entry,
    request: RaftRequest,
    pending: PendingProposal | undefined,
    apply: () => Outcome,
  ): LongWrite<ApplyResponse> | AcceptedCommit | undefined {
    const { state, proposals } = this.#options;
    const revisionBefore = state.store.currentRevision;
    let response: Outcome;
    try {
      response = apply();
    } catch (error) {
      if (error instanceof CorruptRecordError) this.#onCorruptRecord(error);
      // A rejection is part of the replicated result. Any other error is a bug and is fatal.
      if (!(error instanceof EtcdError)) throw error;
      if (hasWriteMark(data) && recordResult(state, { data, request, revisionBefore }, error)) {
        pending?.request?.caller.call?.writeAttempt?.onRecordedError();
      }
      if (pending !== undefined) proposals.settle(pending, undefined, error);
      return undefined;
    } finally {
      recordAuthor(state, request, revisionBefore);
    }
    if (response instanceof LongWrite || response instanceof AcceptedCommit) return response;
    if (hasWriteMark(data)) recordResult(state, { data, request, revisionBefore }, response);
    if (pending !== undefined) proposals.settle(pending, response, undefined);
    return undefined;
  }

  #applyLong(
    write: LongWrite<ApplyResponse>,
    entry: Entry,
    request: RaftRequest,
    pending: PendingProposal | undefined,
  ): LongApply {
    const { scheduler, store } = this.#options.state;
    return {
      run: () => write.run((ms) => scheduler.onUsage?.(request.caller, ms)),
      finish: () => void this.#settle(entry, request, pending, () => write.finish()),
      progress: () => store.counts.applyWork,
    };
  }

  /** Responds to a write that the leader has declined. */
  #repeat(pending: PendingProposal | undefined, declined: Uint8Array): undefined {
    if (pending?.request === undefined) return;
    const { state, proposals } = this.#options;
    try {
      const response = repeatResult(state, declined, pending.data, pending.request);
      proposals.settle(pending, response, undefined);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      proposals.settle(pending, undefined, error);
    }
  }

  /** Applies a request of etcd, which shares the log during a migration. */
  #applyConverted(id: bigint, convert: () => Promise<RaftRequest>, entry: Entry): LongApply {
    let request: RaftRequest;
    return {
      async run() {
        request = await convert();
      },
      finish: () => void this.#applyRequest(id, request, undefined, entry),
    };
  }

  /** The writes may take effect, but there is no response to the reads. */
  #applySubstitute(
    id: bigint,
    substitute: RaftRequest,
    pending: PendingProposal | undefined,
    entry: Entry,
  ): LongApply | undefined {
    const { proposals } = this.#options;
    if (pending) proposals.settle(pending, undefined, EtcdError.from(EtcdErrors.timeout));
    return this.#applyRequest(id, substitute, undefined, entry);
  }

  #commitRestore(
    accepted: AcceptedCommit,
    request: RaftRequest,
    pending: PendingProposal | undefined,
    term: number,
  ): LongApply {
    const { state, proposals, storeSwitch } = this.#options;
    const applied = { ...state.applied, index: state.applied.index + 1, term };
    return {
      run: () => storeSwitch.switchStore(accepted, request, applied),
      finish: () => {
        if (pending === undefined) return;
        proposals.settle(pending, state.restores.describe(accepted.id), undefined);
      },
    };
  }

  /**
   * Handles an entry that needs a record that is corrupt on this member only. The other members will apply
   * the request, so rejecting it here would cause divergence, and the member stops instead. A single-member
   * cluster cannot diverge, so it rejects the request.
   */
  #onCorruptRecord({ versions }: CorruptRecordError): void {
    const { state, log } = this.#options;
    const { index, confState } = state.applied;
    const corrupt = formatVersions(versions);
    if (confState.voters.length + confState.learners.length > 1) {
      throw CannotApplyError.corruptData(index + 1, corrupt);
    }
    log.error("rejected a request that needs a corrupt record", {
      index: index + 1,
      damaged: corrupt,
    });
  }

  #applyMemberChange(entry: Entry): ConfState {
    const { state, proposals, learnersMax, applyConfChange } = this.#options;
    const confChange = decodeConfChangeV1(entry.data);
    const change = decodeMemberChange(confChange.context);
    const kind = toChangeKind(confChange.type);
    try {
      state.cluster.validate(kind, change, learnersMax);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      proposals.complete(change.requestId, error);
      return applyConfChange({ ...confChange, nodeId: 0n });
    }
    state.cluster.apply(kind, change);
    // Only a rescue removes a member without a request.
    if (kind === "remove" && change.requestId === 0n) state.onRescue();
    const confState = applyConfChange(confChange);
    this.#afterMemberChange(kind, change.member);
    proposals.complete(change.requestId, undefined);
    return confState;
  }

  #afterMemberChange(kind: "add" | "remove" | "update", member: ClusterMember): void {
    const { memberId, transport, log, onRemoved } = this.#options;
    const fields = { "member-id": formatId(member.id), "peer-urls": member.peerURLs };
    log.info(`applied a membership change: ${kind} member`, fields);
    if (member.id === memberId) {
      if (kind === "remove") onRemoved();
    } else if (kind === "remove") {
      transport.removePeer(member.id);
    } else {
      const known = this.#options.state.cluster.member(member.id);
      transport.addPeer(member.id, known?.peerURLs ?? member.peerURLs);
    }
  }
}

/** Records the capability that a member needs to replay this log, and the ID that the cluster's first entries give it. */
function recordClusterFacts({ cluster }: StateMachine, id: bigint, request: RaftRequest): void {
  const capability = getRequiredCapability(request);
  if (capability !== undefined) cluster.requireCapability(capability);
  if (request.kind === "clusterVersionSet") cluster.initOriginId(id);
}

/**
 * Records the time and author of the latest revision, if the request created one. Requests proposed by the
 * first release carry no timestamp.
 */
function recordAuthor(
  { store, revisionMeta }: StateMachine,
  { kind, caller, timeMs = 0 }: RaftRequest,
  revisionBefore: number,
): void {
  if (timeMs === 0) return;
  // Snapshot files contain no timestamps. The restored revision was current when the member started.
  if (kind === "clusterMemberAttrSet" && revisionBefore > 1) {
    revisionMeta.observe(revisionBefore, timeMs);
  }
  if (store.currentRevision === revisionBefore || kind === "revisionBump") return;
  const isInternal = isMember(caller);
  const { address = "", name = "" } = caller.client ?? {};
  revisionMeta.record(store.currentRevision, timeMs, {
    user: isInternal || caller.user === "" ? name : caller.user,
    address,
    leaseExpired: isInternal && kind === "leaseRevoke",
  });
}
