/**
 * Performs this member's part of a live restore. Once the file is staged, it builds a second store in the background
 * and reports the result through the log. Applying the commit switches to that store. A crash before the switch is
 * durable leaves the old store, from which the commit is applied again.
 *
 * The staged file is replicated state, so a member that was down, restarts or joins later has it too. A member that
 * reaches the commit without the second store builds it then.
 */
import { EtcdError, EtcdErrors, type RestoreRecord, RestoreRequest } from "@kvorum/proto";
import { type Accounts, describeAccounts } from "../../../store/auth/account-digests.ts";
import { AuthStore } from "../../../store/auth/auth-store.ts";
import { MEMBER } from "../../../store/auth/caller.ts";
import type { Log } from "../../../base/env/env.ts";
import { isOutOfSpace } from "../../../base/env/out-of-space.ts";
import { sleep } from "../../../base/env/sleep.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { failedPrecondition } from "../../../base/lib/status-errors.ts";
import { type IndexLoader, preloadIndex } from "../../../store/mvcc/index/restore.ts";
import type { SnapshotMetadata } from "../../../consensus/raft/messages.ts";
import type { Backend } from "../../../store/storage/backend.ts";
import type { StagedStore } from "../../../store/storage/store-dir.ts";
import { encodeApplied } from "../../../store/state/applied.ts";
import type { AcceptedCommit } from "../../../store/state/restore-store.ts";
import type { StateMachine } from "../../../store/state/state-machine.ts";
import type { Proposals } from "../../../member/log/proposals.ts";
import type { MemoryGuard } from "../../../member/memory/memory-guard.ts";
import type { RaftRequest } from "../../../store/state/raft-request.ts";
import { type RestoreSpace, SpaceShortageError } from "./restore-space.ts";
import { mayHaveWaiters } from "../../../store/state/requeue-waiters.ts";
import { findQueueKeys, requeueWaiters } from "./staged-waiters.ts";
import { adoptCluster, importContents } from "./restored-store.ts";

export interface LiveRestorerOptions {
  readonly memberId: bigint;
  readonly state: StateMachine;
  readonly proposals: Pick<Proposals, "submit">;
  readonly stageStore: () => Promise<StagedStore>;
  readonly space: Pick<RestoreSpace, "findProblem" | "requireFree">;
  readonly memory: Pick<MemoryGuard, "checkSecondIndex">;
  readonly isLeader: () => boolean;
  readonly electionTimeoutMs: number;
  readonly log: Log;
  readonly onFatal: (error: Error) => void;
}

interface BuiltStore {
  readonly staged: StagedStore;
  /** Undefined once keys have changed since it was loaded. */
  readonly index: IndexLoader | undefined;
  readonly revision: number;
  readonly sizeBytes: number;
  readonly accounts: Accounts;
  readonly queueKeys: readonly string[];
}

/** A client may reuse an ID, and the generation starts over in a restored store. */
type RestoreKey = Pick<RestoreRecord, "id" | "generation">;

interface Build extends RestoreKey {
  /** The store that holds the staged file. */
  readonly backend: Backend;
  readonly canceled: AbortController;
  readonly result: Promise<BuiltStore>;
}

/** The leader aborts a restore without a step for this long. Saving the previous state happens within this time. */
const IDLE_MS_MAX = 60 * 60_000;
const STAGING_IDLE_MS_MAX = 5 * 60_000;
const RETRY_MS = 1_000;

export class LiveRestorer {
  readonly #options: LiveRestorerOptions;
  #build: Build | undefined;
  /** Settles when the discarded stores are gone and no switch is running. */
  #settled: Promise<unknown> = Promise.resolve();
  #isSwitching = false;
  /** The number of replaced stores whose files are still being removed. */
  #removals = 0;
  #isReporting = false;
  #isStopped = false;
  #isChecking = false;
  /** Set once this member has decided to abort a restore. */
  #abort: { readonly restore: RestoreKey; readonly reason: string } | undefined;
  #lastStep = { steps: 0, atMs: 0 };

  constructor(options: LiveRestorerOptions) {
    this.#options = options;
  }

  /** True while a second store exists. */
  get isStaging(): boolean {
    return this.#build !== undefined || this.#isSwitching || this.#removals > 0;
  }

  /** Why this member is aborting the restore in progress, if it is. */
  get abortReason(): string | undefined {
    const abort = this.#abort;
    return abort !== undefined && this.#isInProgress(abort.restore) ? abort.reason : undefined;
  }

  /** Resolves to the users and roles of the restore in progress, or to undefined if this member is not building its store. */
  async readAccounts(): Promise<Accounts | undefined> {
    const build = this.#build;
    if (build === undefined) return undefined;
    const built = await build.result.catch((error: unknown) => {
      if (build.canceled.signal.aborted || this.#isStopped) return undefined;
      throw failedPrecondition(`this member cannot restore: ${toError(error).message}`);
    });
    return this.#isInProgress(build) ? built?.accounts : undefined;
  }

  /** Call on every tick. A quota of 0 means none. */
  tick(nowMs: number, quotaBytes: number): void {
    if (this.#isSwitching || this.#removals > 0 || this.#isStopped) return;
    const { state, memberId } = this.#options;
    const { id, isPreparing, prepared } = state.restores.record;
    const isAborting = this.abortReason !== undefined;
    if (!isAborting) this.#abort = undefined;
    // The second store goes first, because the abort may need its space to reach the log.
    this.#discardStale(isAborting ? "" : id);
    this.#abortIfIdle(nowMs);
    if (id !== "" && !this.#isChecking) {
      this.#isChecking = true;
      void this.#abortIfShort().finally(() => {
        this.#isChecking = false;
      });
    }
    if (!isPreparing || isAborting) return;
    this.#build ??= this.#startBuild(id);
    if (this.#isReporting || prepared.some((report) => report.memberId === memberId)) return;
    this.#isReporting = true;
    void this.#report(this.#build, quotaBytes).finally(() => {
      this.#isReporting = false;
    });
  }

  /** Applies a commit. A rejection is fatal, because the other members have switched. */
  switchStore(
    accepted: AcceptedCommit,
    request: RaftRequest,
    applied: SnapshotMetadata,
  ): Promise<void> {
    this.#isSwitching = true;
    const switching = this.#switchWhenSpaceAllows(accepted, request, applied).finally(() => {
      this.#isSwitching = false;
    });
    this.#settled = Promise.allSettled([this.#settled, switching]);
    return switching;
  }

  /** Cancels a build, or waits for a switch that can no longer be canceled. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#discardStale("");
    // A switch adds the removal of the old store.
    for (let awaited; awaited !== this.#settled;) await (awaited = this.#settled);
  }

  async #switchWhenSpaceAllows(
    accepted: AcceptedCommit,
    request: RaftRequest,
    applied: SnapshotMetadata,
  ): Promise<void> {
    const { state, electionTimeoutMs, log } = this.#options;
    const previousRevision = state.store.currentRevision;
    let built: BuiltStore | undefined;
    while (built === undefined) {
      try {
        built = await this.#complete(accepted, request, applied);
      } catch (error) {
        if (!isOutOfSpace(error) || this.#isStopped) throw error;
        log.warn("a live restore is waiting for free disk space", { error });
        await sleep(state.clock, RETRY_MS);
      }
    }
    const onReplaced = (): void => {
      // The restored leases could not be renewed until now.
      if (state.lessor.isPrimary) state.lessor.promote(electionTimeoutMs);
    };
    const switching = state.switchTo(built.staged, { index: built.index, onReplaced });
    await state.activated;
    // Applying resumes meanwhile, because removing the old store takes time in proportion to its size.
    this.#removals++;
    const removal = switching
      .catch((error: unknown) => this.#options.onFatal(toError(error)))
      .finally(() => this.#removals--);
    this.#settled = Promise.all([this.#settled, removal]);
    log.warn("replaced the cluster's contents with a restored snapshot", {
      user: request.caller.user,
      "previous-revision": previousRevision,
      revision: state.store.currentRevision,
    });
  }

  async #complete(
    { id, commit }: AcceptedCommit,
    { caller, timeMs = 0 }: RaftRequest,
    applied: SnapshotMetadata,
  ): Promise<BuiltStore> {
    const { state } = this.#options;
    this.#discardStale(id);
    const earlier = this.#build;
    this.#build = undefined;
    // An earlier failure may have been transient.
    const prepared = await earlier?.result.catch(() => undefined);
    const built = prepared ?? (await this.#startBuild(id).result);
    const { staged, revision } = built;
    try {
      const running = await state.freeze();
      const revisions = {
        runningRevision: state.store.currentRevision,
        importedRevision: revision,
      };
      const entry = { applied: encodeApplied(applied), timeMs, user: caller.user };
      try {
        await adoptCluster(staged.backend, { id, commit, running, ...revisions, ...entry });
      } finally {
        await running.close();
      }
      const { index, queueKeys } = built;
      if (!commit.requeuesWaiters || !mayHaveWaiters(queueKeys)) return built;
      await requeueWaiters(staged.backend, index, { ...entry, queueKeys, clock: state.clock });
      return { ...built, index: undefined };
    } catch (error) {
      await staged.discard().catch(() => undefined);
      throw error;
    }
  }

  #startBuild(id: string): Build {
    const canceled = new AbortController();
    const result = this.#buildStore(canceled.signal);
    // The report or the switch handles the error, if either still wants this build.
    result.catch(() => undefined);
    const { backend, restores } = this.#options.state;
    return { id, generation: restores.record.generation, backend, canceled, result };
  }

  async #buildStore(signal: AbortSignal): Promise<BuiltStore> {
    const { state, stageStore, space, memory } = this.#options;
    const checkCanceled = (): void => {
      signal.throwIfAborted();
      if (this.#isStopped) throw EtcdError.from(EtcdErrors.stopped);
    };
    const source = state.restores.openFile(checkCanceled);
    const applied = encodeApplied(state.applied);
    const staged = await stageStore();
    try {
      const revision = await importContents(staged.backend, source, applied, async (bytes) => {
        // A committed restore cannot be aborted.
        if (!this.#isSwitching) await space.requireFree(bytes);
      });
      const index = await preloadIndex(staged.backend, state.clock, () => {
        checkCanceled();
        if (!this.#isSwitching) memory.checkSecondIndex();
      });
      const accounts = describeAccounts(await AuthStore.load(staged.backend));
      const sizeBytes = staged.backend.appendedBytes;
      const queueKeys = await findQueueKeys(index, state.clock);
      return { staged, index, revision, sizeBytes, accounts, queueKeys };
    } catch (error) {
      await staged.discard().catch(() => undefined);
      throw error;
    }
  }

  /** Discards the build unless it belongs to the restore `id` and reads from the live store. */
  #discardStale(id: string): void {
    const { state, log } = this.#options;
    const build = this.#build;
    if (build === undefined) return;
    const isSame = build.id === id && build.generation === state.restores.record.generation;
    if (isSame && build.backend === state.backend) return;
    this.#build = undefined;
    build.canceled.abort();
    const discarding = build.result
      .then(
        ({ staged }) => staged.discard(),
        () => undefined,
      )
      .catch((error: unknown) => log.warn("failed to remove a staged store", { error }));
    this.#settled = Promise.all([this.#settled, discarding]);
  }

  /** Never rejects. A lost report is repeated on a later tick. */
  async #report(build: Build, quotaBytes: number): Promise<void> {
    const { state, memberId } = this.#options;
    const error = await build.result.then(
      ({ sizeBytes }) => describeOverQuota(sizeBytes, quotaBytes),
      (reason: unknown) => {
        const { message } = toError(reason);
        if (reason instanceof SpaceShortageError) this.#decideAbort(build, message);
        return message;
      },
    );
    if (!this.#isSwitching) this.#discardStale(state.restores.record.id);
    if (build !== this.#build || this.abortReason !== undefined) return;
    await this.#propose({ id: build.id, prepared: { memberId, error } });
  }

  /** Never rejects. A lost abort is repeated on a later tick. */
  async #abortIfShort(): Promise<void> {
    const { state, space } = this.#options;
    const { record } = state.restores;
    const problem = this.abortReason ?? (await space.findProblem());
    if (problem === undefined || !this.#isInProgress(record)) return;
    this.#decideAbort(record, problem);
    await this.#propose({ id: record.id, abort: true, abortReason: problem });
  }

  #isInProgress({ id, generation }: RestoreKey): boolean {
    const { record } = this.#options.state.restores;
    return id === record.id && generation === record.generation;
  }

  #decideAbort({ id, generation }: RestoreKey, reason: string): void {
    const restore = { id, generation };
    if (!this.#isInProgress(restore) || this.abortReason !== undefined) return;
    this.#abort = { restore, reason };
    this.#options.log.warn("aborting a live restore", { reason });
  }

  #abortIfIdle(nowMs: number): void {
    const { state, isLeader, log } = this.#options;
    const { steps, record } = state.restores;
    if (record.id === "" || steps !== this.#lastStep.steps || !isLeader()) {
      this.#lastStep = { steps, atMs: nowMs };
    }
    if (nowMs < this.#lastStep.atMs + (record.isPreparing ? IDLE_MS_MAX : STAGING_IDLE_MS_MAX)) {
      return;
    }
    this.#lastStep = { steps, atMs: nowMs };
    log.warn("aborting an abandoned live restore");
    void this.#propose({ id: record.id, abort: true });
  }

  async #propose(step: Partial<RestoreRequest>): Promise<void> {
    const { state, proposals } = this.#options;
    try {
      await proposals.submit("liveRestore", RestoreRequest.create(step), MEMBER);
    } catch {
      await sleep(state.clock, RETRY_MS);
    }
  }
}

function describeOverQuota(sizeBytes: number, quotaBytes: number): string {
  if (quotaBytes === 0 || sizeBytes < quotaBytes) return "";
  return (
    `the snapshot holds ${sizeBytes} bytes, which exceeds the quota of ${quotaBytes}; ` +
    "raise quota-backend-bytes with kvorumctl config set"
  );
}
