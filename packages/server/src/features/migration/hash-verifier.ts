/** Keeps comparing this member's HashKV with those of the etcd members. */
import type { HashKVResponse } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import type { PeerRequests } from "../../member/interfaces.ts";

type Hash = Pick<HashKVResponse, "hash" | "compactRevision" | "hashRevision">;

export interface HashPeer {
  readonly id: bigint;
  readonly requests: Pick<PeerRequests, "hashKV">;
}

export interface HashVerifierOptions {
  readonly env: Pick<Env, "clock" | "log">;
  readonly currentRevision: () => number;
  readonly hashLocally: (revision: number) => Promise<Hash>;
  /** The etcd members, in the order in which they are asked. */
  readonly peers: () => readonly HashPeer[];
  /** Called when these members differ from this one, and none agrees with it. */
  readonly onMismatch: (revision: number, ids: readonly bigint[]) => void;
}

const LATEST = 0;
const INTERVAL_MS_MIN = 1_000;
/** Hashing reads the whole database. It takes at most this fraction of this member's time. */
const LOCAL_TIME_FRACTION = 1 / 50;
/** An etcd member applies no writes while it hashes. */
const ETCD_TIME_FRACTION = 1 / 500;
/** An operator waits for the first verdict, so this many attempts ignore the fractions. */
const EAGER_ATTEMPTS = 5;
/** A compaction that only one member has finished can change the hash of its revision, so one difference proves nothing. */
const MISMATCHES_MIN = 3;

export class HashVerifier {
  verifiedRevision = 0;
  mismatchRevision: number | undefined;
  readonly #options: HashVerifierOptions;
  #nextMs = 0;
  #isRunning = false;
  #eagerAttempts = EAGER_ATTEMPTS;
  #mismatches = 0;
  #wasIncomparable = false;
  /** The longest that an etcd member took in the latest comparison. */
  #etcdMs = 0;
  /** The revision to compare on the next tick, by which time etcd has probably applied it too. */
  #chosenRevision: number | undefined;

  constructor(options: HashVerifierOptions) {
    this.#options = options;
  }

  tick(nowMs: number): void {
    const { env, currentRevision, peers } = this.#options;
    if (this.#isRunning || nowMs < this.#nextMs || currentRevision() === this.verifiedRevision) {
      return;
    }
    if (peers().length === 0) return;
    const revision = this.#chosenRevision;
    this.#chosenRevision = revision === undefined ? currentRevision() : undefined;
    if (revision === undefined) return;
    this.#isRunning = true;
    this.#etcdMs = 0;
    void this.#compare(revision)
      .catch((error: unknown) => env.log.debug("failed to compare hashes with etcd", { error }))
      .finally(() => {
        const endMs = env.clock.monotonicMs();
        const pauseMs = Math.max(
          (endMs - nowMs) / LOCAL_TIME_FRACTION,
          this.#etcdMs / ETCD_TIME_FRACTION,
        );
        this.#eagerAttempts--;
        this.#nextMs = endMs + Math.max(INTERVAL_MS_MIN, this.#eagerAttempts > 0 ? 0 : pauseMs);
        this.#isRunning = false;
      });
  }

  async #compare(chosen: number): Promise<void> {
    const { hashLocally, currentRevision, peers, onMismatch } = this.#options;
    // For the revision of a compaction, a member that has not restarted since returns the hash from before it.
    const revision = this.#wasIncomparable && chosen === currentRevision() ? LATEST : chosen;
    const differing: bigint[] = [];
    let local: Promise<Hash> | undefined;
    for (const peer of peers()) {
      // Both start at once, because a compaction in between would make them incomparable.
      local ??= hashLocally(revision);
      const [own, remote] = await Promise.all([local, this.#ask(peer, revision)]);
      if (remote === undefined) continue;
      this.#wasIncomparable =
        remote.compactRevision !== own.compactRevision ||
        remote.hashRevision !== chosen ||
        own.hashRevision !== chosen;
      if (this.#wasIncomparable) continue;
      if (remote.hash !== own.hash) {
        differing.push(peer.id);
        continue;
      }
      this.verifiedRevision = chosen;
      this.#mismatches = this.#eagerAttempts = 0;
      this.mismatchRevision = undefined;
      return;
    }
    if (differing.length === 0) return;
    this.#mismatches++;
    if (this.#mismatches === 1) this.#eagerAttempts = MISMATCHES_MIN;
    if (this.#mismatches < MISMATCHES_MIN) return;
    this.mismatchRevision = chosen;
    onMismatch(chosen, differing);
  }

  async #ask({ requests }: HashPeer, revision: number): Promise<Hash | undefined> {
    const { clock, log } = this.#options.env;
    const startMs = clock.monotonicMs();
    try {
      const hash = await requests.hashKV({ revision });
      this.#etcdMs = Math.max(this.#etcdMs, clock.monotonicMs() - startMs);
      return hash;
    } catch (error) {
      log.debug("failed to read etcd's hash", { error });
      return undefined;
    }
  }
}
