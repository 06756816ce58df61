/**
 * The reference model: the committed log of a run, replayed from the start without compactions, crashes or
 * snapshots. The members' responses are compared with it.
 */
import type { Clock } from "../../env/env.ts";
import { MemoryFileSystem } from "../../env/memory-file-system.ts";
import { applyRequest } from "../../member/apply/apply.ts";
import { StateMachine } from "../../member/apply/state-machine.ts";
import { decodeRaftRequest, type RaftRequest } from "../../member/raft-request.ts";
import { applyDeleteRange } from "../../mvcc/txn/apply-kv.ts";
import { IncrementalDelete } from "../../mvcc/txn/incremental-delete.ts";
import { createConfState } from "../../raft/messages.ts";
import { MemoryEngines } from "../../storage/memory.ts";
import { openStoreDir } from "../../storage/store-dir.ts";
import type { CommittedEntry } from "./commit-record.ts";
import type { SeenEvent } from "./history.ts";

/** A lease revocation in the log, and the time at which the first member applied it. */
export interface LeaseRevocation {
  readonly lease: bigint;
  readonly appliedMs: number;
}

export interface ReferenceModel {
  readonly state: StateMachine;
  /** Every change of every key, in order. */
  readonly events: readonly SeenEvent[];
  readonly leaseRevocations: readonly LeaseRevocation[];
  /** Returns the revision at which the write with this `requestText` was applied. */
  findRevision(requestText: string): number | undefined;
}

const VALUE_PATTERN = /value-\d+/;

export async function buildReferenceModel(
  entries: readonly CommittedEntry[],
  clock: Clock,
): Promise<ReferenceModel> {
  const state = await emptyState(clock);
  const events: SeenEvent[] = [];
  const leaseRevocations: LeaseRevocation[] = [];
  const revisions = new Map<string, number>();
  state.store.setChangeListener((_revision, changes) => {
    for (const change of changes) {
      const { kv, type } = change.toEvent(false);
      events.push({
        revision: change.main,
        isDelete: type === 1,
        key: Buffer.from(kv?.key ?? []).toString(),
        value: Buffer.from(kv?.value ?? []).toString(),
      });
    }
  });
  for (const { entry, firstAppliedMs } of entries) {
    if (entry.type !== "EntryNormal" || entry.data.length === 0) continue;
    const { request } = decodeRaftRequest(entry.data);
    if (request === undefined || request.kind === "compaction") continue;
    const before = state.store.currentRevision;
    tryApply(state, request);
    if (request.kind === "leaseRevoke") {
      leaseRevocations.push({ lease: request.message.ID, appliedMs: firstAppliedMs });
    }
    const text = VALUE_PATTERN.exec(Buffer.from(entry.data).toString("latin1"))?.[0];
    if (text !== undefined && state.store.currentRevision > before) {
      revisions.set(text, state.store.currentRevision);
    }
  }
  return { state, events, leaseRevocations, findRevision: (text) => revisions.get(text) };
}

/** Ignores rejections, because the members rejected the same requests. A large deletion is applied in one step. */
function tryApply(state: StateMachine, request: RaftRequest): void {
  try {
    const outcome = applyRequest(state, request, true);
    if (request.kind === "deleteRange" && outcome instanceof IncrementalDelete) {
      applyDeleteRange(state.store, request.message);
    }
  } catch (error) {
    if (!(error instanceof Error) || error.name !== "EtcdError") throw error;
  }
}

async function emptyState(clock: Clock): Promise<StateMachine> {
  const fs = new MemoryFileSystem({ clock });
  const log = { debug() {}, info() {}, warn() {}, error() {}, fatal() {}, enabled: () => false };
  const env = { clock, fs, log };
  const engines = new MemoryEngines(fs);
  const { backend } = await openStoreDir({ env, dataDir: "/shadow", engines });
  const onFatal = (error: unknown): void => {
    throw error;
  };
  const state = await StateMachine.load({ backend, clock, leaseTtlSecondsMin: 1, onFatal });
  state.setApplied({ index: 0, term: 0, confState: createConfState() });
  return state;
}
