/**
 * Publishes a member's name, client URLs and release through the log on every start. On the leader, also sets
 * the cluster version if it is unset or older. Retries until it succeeds.
 */
import { MEMBER } from "../../auth/caller.ts";
import type { Clock, Log } from "../../env/env.ts";
import { createDeferred } from "../../lib/deferred.ts";
import { CLUSTER_VERSION, isOlderVersion, KVORUM_VERSION } from "../../lib/version.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";

export interface PublisherOptions {
  readonly memberId: bigint;
  readonly name: string;
  readonly clientURLs: readonly string[];
  readonly state: StateMachine;
  readonly proposals: Pick<Proposals, "submit">;
  readonly isLeader: () => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

const RETRY_MS = 500;

export class Publisher {
  readonly #options: PublisherOptions;
  readonly #published = createDeferred<void>();
  /** The number of the latest attempt. Only that attempt is retried. */
  #attempt = 0;
  #isPublished = false;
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
    const { memberId: memberID, name, clientURLs, proposals, log, clock } = this.#options;
    if (this.#isStopped) return;
    const attempt = ++this.#attempt;
    const memberAttributes = { name, clientUrls: [...clientURLs] };
    const request = { memberID, memberAttributes, release: KVORUM_VERSION };
    proposals.submit("clusterMemberAttrSet", request, MEMBER).then(
      () => {
        this.#isPublished = true;
        // Propose the cluster version first. That request assigns the cluster's origin ID, which should precede any
        // client write.
        this.tick();
        this.#published.resolve();
      },
      (error: unknown) => {
        if (this.#isPublished || attempt !== this.#attempt) return;
        log.warn("failed to publish local member to cluster through raft, will retry", { error });
        clock.setTimer(RETRY_MS, () => {
          if (attempt === this.#attempt) this.start();
        });
      },
    );
  }

  /**
   * Call after applying a snapshot. The snapshot may cover the awaited entry, so propose again instead of
   * waiting for the timeout. Whichever attempt succeeds first completes the publication.
   */
  onSnapshotApplied(): void {
    if (!this.#isPublished) this.start();
  }

  /** Call on every tick. */
  tick(): void {
    const { state, proposals, isLeader, log } = this.#options;
    const { version } = state.cluster;
    const isDecided = version !== undefined && !isOlderVersion(version);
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
