/**
 * Fetches older history from peers in the background, and serves their backfill requests. A member that joins or
 * receives a snapshot starts with no history, so without backfill a rolling replacement of all members would lose it.
 */
import { Backoff } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import type { HistoryStore } from "../../store/history/segments/history-store.ts";
import type { SegmentSource } from "../../store/history/segments/backfill.ts";
import { formatId } from "../../store/membership/member.ts";
import type { Backend } from "../../store/storage/backend.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type {
  OfferedSegment,
  PeerRequests,
  SegmentChunkRequest,
  Transport,
} from "../../member/interfaces.ts";
import { electionTimeoutMs, type MemberSettings } from "../../member/member-options.ts";

export interface HistoryBackfillOptions {
  readonly settings: MemberSettings;
  readonly state: StateMachine;
  readonly transport: Pick<Transport, "activeSince" | "peer">;
  readonly log: Log;
}

/** The backoff between rounds doubles while peers have nothing to offer, which is the usual case. */
const BACKOFF_MS_MIN = 500;
const BACKOFF_MS_MAX = 60_000;
const LAG_POLL_MS = 100;

export class HistoryBackfill {
  readonly #options: HistoryBackfillOptions;
  #isRunning = false;
  #isStopped = false;
  readonly #backoff = new Backoff(BACKOFF_MS_MIN, BACKOFF_MS_MAX);
  #nextMs = 0;
  /** The backend at the last round. A snapshot replaces it, which resets the backoff. */
  #backend: Backend | undefined;

  constructor(options: HistoryBackfillOptions) {
    this.#options = options;
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { state, transport } = this.#options;
    if (this.#isRunning) return;
    if (state.backend !== this.#backend) {
      this.#nextMs = 0;
      this.#backoff.reset();
    }
    this.#backend = state.backend;
    if (nowMs < this.#nextMs || this.#idleHistory === undefined) return;
    const ids = state.cluster.members().map(({ id }) => id);
    const active = ids.filter((id) => transport.activeSince(id) !== undefined);
    if (active.length > 0) void this.#fetchFromPeers(active);
  }

  stop(): void {
    this.#isStopped = true;
    this.#options.state.history?.abortBackfill();
  }

  /** See `PeerRequests.historySegments`. */
  async offer(index: number): Promise<OfferedSegment[]> {
    const { state, settings } = this.#options;
    // Under load, this member may apply an entry some round trips later than the requester.
    for (
      let ms = 0;
      state.applied.index < index && ms < electionTimeoutMs(settings);
      ms += LAG_POLL_MS
    ) {
      await sleep(state.clock, LAG_POLL_MS);
    }
    return (await this.#historyAt(index)?.listOffered()) ?? [];
  }

  async chunk({ index, segment, offset }: SegmentChunkRequest): Promise<Uint8Array> {
    const history = this.#historyAt(index);
    if (history === undefined) throw new Error(`entry ${index} has not been applied`);
    return history.readChunk(segment, offset);
  }

  /** Returns undefined if this member may have missed a purge that the requester has applied. */
  #historyAt(index: number): HistoryStore | undefined {
    const { state } = this.#options;
    return state.applied.index >= index ? state.history : undefined;
  }

  /** The history, if a transfer can start now. */
  get #idleHistory(): HistoryStore | undefined {
    const { history, store } = this.#options.state;
    const isIdle = !this.#isStopped && store.compactionsQueued === 0;
    return isIdle && history?.canBackfill === true ? history : undefined;
  }

  /** Never rejects. */
  async #fetchFromPeers(ids: readonly bigint[]): Promise<void> {
    const { state, transport, log } = this.#options;
    this.#isRunning = true;
    for (const id of ids) {
      const from = formatId(id);
      const peer = transport.peer(id);
      let segments = 0;
      try {
        while (peer !== undefined && (await this.#fetchOne(peer))) segments++;
      } catch (error) {
        log.warn("failed to fetch older history from another member, will retry", { from, error });
      }
      if (segments === 0) continue;
      this.#backoff.reset();
      log.info("fetched older history", { from, segments, reach: state.history?.oldestRevision });
    }
    this.#nextMs = state.clock.monotonicMs() + this.#backoff.nextMs();
    this.#isRunning = false;
  }

  async #fetchOne(peer: PeerRequests): Promise<boolean> {
    const { applied, scheduler } = this.#options.state;
    const { index } = applied;
    const source: SegmentSource = {
      // Treat a peer that is shutting down as having no segments.
      list: () => peer.historySegments(index).catch(() => []),
      read: (segment, offset) => peer.historyChunk({ index, segment, offset }),
    };
    return (await this.#idleHistory?.backfill(source, scheduler)) ?? false;
  }
}
