/** Keeps comparing this member's HashKV with those of the etcd members. */
import type { HashKVResponse } from "@kvorum/proto";
import type { Env } from "../env/env.ts";
import type { PeerRequests } from "../member/interfaces.ts";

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
/** Hashing reads the whole database on both members, so it takes at most this fraction of the time. */
const TIME_FRACTION = 1 / 50;
const AWAITED_TIME_FRACTION = 1 / 2;

/** A compaction that only one member has finished can change the hash of its revision, so one difference proves nothing. */
const MISMATCHES_MIN = 3;

export class HashVerifier {
  verifiedRevision = 0;
  mismatchRevision: number | undefined;
  readonly #options: HashVerifierOptions;
  #nextMs = 0;
  #mismatches = 0;
  #wasIncomparable = false;
  #isRunning = false;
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
    void this.#compare(revision)
      .catch((error: unknown) => env.log.debug("failed to compare hashes with etcd", { error }))
      .finally(() => {
        const endMs = env.clock.monotonicMs();
        // An operator waits for the first verdict, and for that on a difference.
        const isAwaited =
          this.mismatchRevision === undefined &&
          (this.#mismatches > 0 || this.verifiedRevision === 0);
        const fraction = isAwaited ? AWAITED_TIME_FRACTION : TIME_FRACTION;
        this.#nextMs = endMs + Math.max(INTERVAL_MS_MIN, (endMs - nowMs) / fraction);
        this.#isRunning = false;
      });
  }

  async #compare(chosen: number): Promise<void> {
    const { hashLocally, currentRevision, peers, onMismatch, env } = this.#options;
    // For the revision of a compaction, a member that has not restarted since returns the hash from before it.
    const revision = this.#wasIncomparable && chosen === currentRevision() ? LATEST : chosen;
    const differing: bigint[] = [];
    let local: Promise<Hash> | undefined;
    this.#wasIncomparable = true;
    for (const { id, requests } of peers()) {
      // Both start at once, because a compaction in between would make them incomparable.
      const [own, remote] = await Promise.all([
        (local ??= hashLocally(revision)),
        requests
          .hashKV({ revision })
          .catch((error: unknown) => env.log.debug("failed to read etcd's hash", { error })),
      ]);
      if (remote?.compactRevision !== own.compactRevision) continue;
      if (remote.hashRevision !== chosen || own.hashRevision !== chosen) continue;
      this.#wasIncomparable = false;
      if (remote.hash !== own.hash) {
        differing.push(id);
        continue;
      }
      this.verifiedRevision = chosen;
      this.#mismatches = 0;
      this.mismatchRevision = undefined;
      return;
    }
    if (differing.length === 0 || ++this.#mismatches < MISMATCHES_MIN) return;
    this.mismatchRevision = chosen;
    onMismatch(chosen, differing);
  }
}
