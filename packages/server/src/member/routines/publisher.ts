/**
 * Publishes a member's name, client URLs and build through the log on every start. On the leader, also sets
 * the cluster version if it is unset or older. Retries until it succeeds.
 */
import { ClusterMemberAttrSetRequest } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Clock, Log } from "../../base/env/env.ts";
import { LOCAL_BUILD } from "../../base/lib/capabilities.ts";
import { CLUSTER_VERSION, isReleaseBefore } from "../../base/lib/version.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { ClusterRules } from "../cluster-rules.ts";

export interface PublisherOptions {
  readonly memberId: bigint;
  readonly name: string;
  readonly clientURLs: readonly string[];
  readonly state: StateMachine;
  readonly proposals: Pick<Proposals, "submit">;
  readonly isLeader: () => boolean;
  readonly reads: Pick<LinearizableReads, "wait">;
  readonly clock: Clock;
  readonly log: Log;
  readonly rules: ClusterRules;
  /** True if `--force-new-cluster` is set. */
  readonly isForced?: boolean;
  /** Starts any work that must finish before the member serves clients. A failure is retried. */
  readonly prepare?: () => Promise<void> | undefined;
}

const RETRY_MS = 500;

export class Publisher {
  readonly #options: PublisherOptions;
  readonly #published = Promise.withResolvers<void>();
  /** The number of the latest attempt. Only that attempt is retried. */
  #attempt = 0;
  #isPublished = false;
  #isPostponed = false;
  #isSettingVersion = false;
  #isStopped = false;

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** Resolves once this member's name and client URLs are committed. */
  get published(): Promise<void> {
    return this.#published.promise;
  }

  start(): void {
    const { memberId: memberID, name, clientURLs, state, proposals, log, clock } = this.#options;
    if (this.#isStopped) return;
    const attempt = ++this.#attempt;
    // A shadow member publishes nothing until it is promoted, so that clients do not discover it.
    this.#isPostponed = this.#options.rules.isShadow();
    if (this.#isPostponed) return this.#catchUp(attempt);
    const memberAttributes = { name, clientUrls: [...clientURLs] };
    const { release, capabilities } = LOCAL_BUILD;
    const restartsLogHash = !state.logHash.covers(state.applied.index);
    const build = { release, capabilities: [...capabilities] };
    const request = ClusterMemberAttrSetRequest.create({
      memberID,
      memberAttributes,
      ...build,
      restartsLogHash,
      // The rescue of a sole member adds no entry, although its directory may be an old copy.
      startsWriteEpoch: this.#options.isForced === true && state.cluster.size <= 1,
    });
    const publish = (): PromiseLike<undefined> =>
      proposals.submit("clusterMemberAttrSet", request, MEMBER);
    (this.#options.prepare?.()?.then(publish) ?? publish()).then(
      () => {
        this.#isPublished = true;
        // Propose the cluster version first. That request assigns the cluster's origin ID, which should precede any
        // client write.
        this.tick();
        this.#published.resolve();
      },
      (error: unknown) => {
        if (this.#isStopped || !this.#isDue || attempt !== this.#attempt) return;
        log.warn("failed to publish local member to cluster through raft, will retry", { error });
        clock.setTimer(RETRY_MS, () => {
          if (attempt === this.#attempt) this.start();
        });
      },
    );
  }

  #catchUp(attempt: number): void {
    const { reads, clock } = this.#options;
    Promise.resolve(reads.wait()).then(
      () => this.#published.resolve(),
      () =>
        clock.setTimer(RETRY_MS, () => {
          if (attempt === this.#attempt) this.start();
        }),
    );
  }

  /**
   * Call after applying a snapshot. The snapshot may cover the awaited entry, so propose again instead of
   * waiting for the timeout. Whichever attempt succeeds first completes the publication. A snapshot from an older
   * release also lacks the log hash, which a publication restarts.
   */
  onSnapshotApplied(): void {
    if (this.#isDue) this.start();
  }

  get #isDue(): boolean {
    const { logHash, applied } = this.#options.state;
    return !this.#isPublished || !logHash.covers(applied.index);
  }

  /** Call on every tick. */
  tick(): void {
    const { state, proposals, isLeader, rules, log } = this.#options;
    const { version } = state.cluster;
    if (this.#isPostponed && !rules.isShadow()) this.start();
    const isDecided =
      !rules.allows("raise-cluster-version") ||
      (version !== undefined && !isReleaseBefore(version, CLUSTER_VERSION));
    if (isDecided || this.#isSettingVersion || !isLeader()) return;
    this.#isSettingVersion = true;
    proposals
      .submit("clusterVersionSet", { ver: CLUSTER_VERSION }, MEMBER)
      .catch((error: unknown) => log.warn("failed to set the cluster version", { error }))
      .finally(() => {
        this.#isSettingVersion = false;
      });
  }

  stop(): void {
    this.#isStopped = true;
  }
}
