/**
 * Publishes facts about a member through the log: its name, client URLs and release after every start, and, if it
 * leads, the cluster version when none or an older one is decided. Repeats this until it succeeds.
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
  /** Number of the newest attempt. Only this attempt retries; earlier ones give up. */
  #attempt = 0;
  #isPublished = false;
  #settingVersion = false;
  #stopped = false;

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** Resolves once this member's name and client URLs are committed. */
  get published(): Promise<void> {
    return this.#published.promise;
  }

  start(): void {
    const { memberId: memberID, name, clientURLs, proposals, log, clock } = this.#options;
    if (this.#stopped) return;
    const attempt = ++this.#attempt;
    const memberAttributes = { name, clientUrls: [...clientURLs] };
    const own = { memberID, memberAttributes, release: KVORUM_VERSION };
    proposals.submit("clusterMemberAttrSet", own, MEMBER).then(
      () => {
        this.#isPublished = true;
        // The version request gives the cluster its origin id, which should precede the writes of clients.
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
   * Call it after a snapshot was applied. The snapshot may have replaced the awaited entry, so this
   * proposes again rather than wait for the deadline. The first success counts.
   */
  snapshotApplied(): void {
    if (!this.#isPublished) this.start();
  }

  /** Call it every tick. */
  tick(): void {
    const { state, proposals, isLeader, log } = this.#options;
    const { version } = state.cluster;
    const isDecided = version !== undefined && !isOlderVersion(version);
    if (isDecided || this.#settingVersion || !isLeader()) return;
    this.#settingVersion = true;
    proposals
      .submit("clusterVersionSet", { ver: CLUSTER_VERSION }, MEMBER)
      .catch((error: unknown) => log.warn("failed to set the cluster version", { error }))
      .finally(() => {
        this.#settingVersion = false;
      });
  }

  stop(): void {
    this.#stopped = true;
  }
}
