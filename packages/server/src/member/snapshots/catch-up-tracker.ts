/**
 * Follows a leader's lagging followers, and keeps the log that they need until they have caught up.
 *
 * A follower on a link that is faster than the write rate falls behind by less than the size of its snapshot while it
 * receives that, and gains from then on. Twice that size is therefore the limit for the retained log.
 */
import { Backoff, type CatchUp } from "@kvorum/proto";
import { type DiskSpaceMonitor, lowDiskClearBytes } from "../../base/env/disk-space-monitor.ts";
import type { Env } from "../../base/env/env.ts";
import { formatId } from "../../store/membership/member.ts";
import type { NodeId } from "../../consensus/raft/messages.ts";
import type { RawNode } from "../../consensus/raft/raw-node.ts";
import type { Progress } from "../../consensus/raft/tracker/progress.ts";
import type { StableLog } from "../log/stable-log.ts";
import type { RetainedLog } from "./retained-log.ts";

export interface CatchUpTrackerOptions {
  readonly env: Pick<Env, "clock" | "log">;
  readonly node: RawNode;
  readonly stableLog: StableLog;
  readonly retained: RetainedLog;
  /** The disk of the retained log. */
  readonly disk: Pick<DiskSpaceMonitor, "space" | "isLow"> | undefined;
  readonly electionTimeoutMs: number;
  readonly storeBytes: () => number;
  readonly isConnected: (id: NodeId) => boolean;
}

type LostLog = "limit" | "lowDisk";

interface Follower {
  match: number;
  /** The bytes of all snapshots that were sent to it. */
  snapshotsBytes: number;
  /** When it last received something, or lacked nothing. */
  progressMs: number;
  /** It has everything that was committed at this time. */
  currentAsOfMs: number;
  /** The next commit index for it to reach, and when that was recorded. */
  level: { readonly atMs: number; readonly commit: number };
  transfer: Transfer | undefined;
}

/** Lasts from when a follower is found to lag until it has caught up. */
interface Transfer {
  snapshots: number;
  snapshotBytes: number;
  /** True if the last snapshot has arrived. A follower that is short of memory restarts to load it. */
  isDelivered?: boolean;
  lostLog: LostLog | undefined;
  /** The snapshots that have failed in a row, and the most that one of them had sent. */
  failures: { readonly count: number; readonly bytes: number; readonly error: string } | undefined;
  readonly received: RateMeter;
  readonly written: RateMeter;
}

const RETAINED_BYTES_MIN = 256 * 1024 * 1024;
/**
 * The time for which a follower may make no progress, in election timeouts. A connected one may be loading its snapshot.
 * A disconnected one is given time only if that interrupts a transfer.
 */
const STALL_TIMEOUTS = { connected: 60, disconnected: 10 };
/** A follower lags once it has needed this many election timeouts for the entries that were committed at one moment. */
const LAG_TIMEOUTS = 3;
const RATE_TIMEOUTS = 15;
/** A follower that is restarting, or still installing a snapshot, fails one or two. */
const TRANSIENT_FAILURES = 2;
const SNAPSHOT_BACKOFF = new Backoff(100, 2_000);

export class CatchUpTracker {
  readonly #options: CatchUpTrackerOptions;
  readonly #followers = new Map<NodeId, Follower>();
  /** The election timeout, but not so short that loading a snapshot would look like a stall. */
  readonly #unitMs: number;

  constructor(options: CatchUpTrackerOptions) {
    this.#options = options;
    this.#unitMs = Math.max(1_000, options.electionTimeoutMs);
  }

  /** The connected followers that lag. Empty unless this member is the leader. */
  get details(): CatchUp[] {
    return this.#peers().flatMap((progress) => this.#describe(progress) ?? []);
  }

  /** True if the follower lags, but will catch up at the current rates. */
  isGaining(id: NodeId): boolean {
    const progress = this.#peers().find((peer) => peer.id === id);
    const catchUp = progress && this.#describe(progress);
    return catchUp !== undefined && catchUp.obstacle === undefined && catchUp.bytesPerSecond > 0;
  }

  /** True if the follower lacks nothing that was committed an election timeout ago. */
  keepsUp(id: NodeId): boolean {
    const { env, electionTimeoutMs } = this.#options;
    const asOfMs = this.#followers.get(id)?.currentAsOfMs ?? -Infinity;
    return env.clock.monotonicMs() - asOfMs <= electionTimeoutMs;
  }

  /** Call when a snapshot starts. Returns the function to call with the size of each chunk that is sent. */
  onSnapshot(id: NodeId): (bytes: number) => void {
    const { clock } = this.#options.env;
    const follower = this.#follower(id);
    const transfer = (follower.transfer ??= this.#createTransfer());
    follower.progressMs = clock.monotonicMs();
    transfer.snapshots++;
    transfer.snapshotBytes = 0;
    transfer.isDelivered = false;
    return (bytes) => {
      transfer.snapshotBytes += bytes;
      follower.snapshotsBytes += bytes;
      follower.progressMs = clock.monotonicMs();
    };
  }

  /** Call when a snapshot has been sent, or has failed with `error`. Returns the delay before the next may start. */
  onSnapshotEnd(id: NodeId, error?: string): number {
    const transfer = this.#followers.get(id)?.transfer;
    if (transfer === undefined) return 0;
    transfer.isDelivered = error === undefined;
    const { count = 0, bytes = 0 } = transfer.failures ?? {};
    transfer.failures =
      error === undefined
        ? undefined
        : { count: count + 1, bytes: Math.max(bytes, transfer.snapshotBytes), error };
    return count < TRANSIENT_FAILURES ? 0 : SNAPSHOT_BACKOFF.delayMs(count - TRANSIENT_FAILURES);
  }

  /**
   * Call before the in-memory log is compacted up to `index`. If a follower needs some of those entries, returns a
   * promise to wait for, which never rejects.
   */
  retain(index: number): Promise<void> | undefined {
    const { retained, stableLog } = this.#options;
    this.tick();
    const after = this.#neededAfter();
    if (after >= index) return undefined;
    const bytes = stableLog.bytesIn(Math.max(after + 1, stableLog.firstIndex()), index + 1);
    if (bytes > this.#spareDiskBytes()) return this.#abandon("lowDisk", index);
    this.#trim(bytes);
    const rest = this.#neededAfter();
    return rest < index ? retained.save(rest, index) : undefined;
  }

  tick(): void {
    const { env, node, stableLog, retained } = this.#options;
    const nowMs = env.clock.monotonicMs();
    const peers = this.#peers();
    for (const id of this.#followers.keys()) {
      if (!peers.some((peer) => peer.id === id)) this.#followers.delete(id);
    }
    const commit = node.raft.log.committed;
    for (const progress of peers) {
      const { id, match, inflights } = progress;
      const follower = this.#follower(id);
      // A proxy may buffer a snapshot, so its progress can be invisible. The transport ends one that stalls.
      const isUploading = progress.state === "StateSnapshot" && this.#options.isConnected(id);
      if (isUploading || match > follower.match || match >= commit) follower.progressMs = nowMs;
      follower.match = match;
      const isRecent = nowMs - follower.level.atMs < LAG_TIMEOUTS * this.#unitMs;
      if (match >= follower.level.commit) {
        follower.currentAsOfMs = follower.level.atMs;
        follower.level = { atMs: nowMs, commit };
        if (isRecent || match >= commit) follower.transfer = undefined;
      } else if (!this.#options.isConnected(id)) {
        if (this.#isStalled(id)) follower.transfer = undefined;
      } else if (!isRecent) follower.transfer ??= this.#createTransfer();
      follower.transfer?.received.record(nowMs, follower.snapshotsBytes + inflights.ackedBytes);
      follower.transfer?.written.record(nowMs, stableLog.appendedBytes);
    }
    if (retained.after === Infinity) return;
    if (this.#spareDiskBytes() < 0) this.#abandon("lowDisk", stableLog.firstIndex() - 1);
    else this.#trim(0);
  }

  #peers(): Progress[] {
    const { raft } = this.#options.node;
    return raft.state === "StateLeader"
      ? raft.tracker.ordered.filter(({ id }) => id !== raft.id)
      : [];
  }

  #follower(id: NodeId): Follower {
    return this.#followers.getOrInsertComputed(id, () => {
      const { env, node } = this.#options;
      const level = { atMs: env.clock.monotonicMs(), commit: node.raft.log.committed };
      return {
        match: 0,
        snapshotsBytes: 0,
        progressMs: level.atMs,
        currentAsOfMs: -Infinity,
        level,
        transfer: undefined,
      };
    });
  }

  #createTransfer(): Transfer {
    const createMeter = (): RateMeter => new RateMeter(RATE_TIMEOUTS * this.#unitMs);
    const meters = { received: createMeter(), written: createMeter() };
    return { snapshots: 0, snapshotBytes: 0, lostLog: undefined, failures: undefined, ...meters };
  }

  #isStalled(id: NodeId): boolean {
    const { env, isConnected } = this.#options;
    const { transfer, progressMs } = this.#follower(id);
    const hasBegun =
      transfer !== undefined && (transfer.snapshots > 0 || transfer.received.perSecond > 0);
    if (!isConnected(id) && !hasBegun) return true;
    const hasSnapshot = transfer?.isDelivered === true;
    const timeouts = STALL_TIMEOUTS[isConnected(id) || hasSnapshot ? "connected" : "disconnected"];
    return env.clock.monotonicMs() - progressMs > timeouts * this.#unitMs;
  }

  /** The followers that make progress, and whose next entry still exists. */
  #served(): Progress[] {
    const { retained, stableLog } = this.#options;
    const oldest = Math.min(retained.after, stableLog.firstIndex() - 1);
    return this.#peers().filter((peer) => getPosition(peer) >= oldest && !this.#isStalled(peer.id));
  }

  #neededAfter(): number {
    return Math.min(...this.#served().map(getPosition));
  }

  /** The size of the store is only an estimate for that of a snapshot, which is not compressed. */
  #limitBytes(): number {
    const sent = [...this.#followers.values()].map(({ transfer }) => transfer?.snapshotBytes ?? 0);
    return Math.max(RETAINED_BYTES_MIN, 2 * Math.max(this.#options.storeBytes(), ...sent));
  }

  /** The retained log must never be the reason why the member is low on disk space. */
  #spareDiskBytes(): number {
    const { space, isLow = false } = this.#options.disk ?? {};
    if (isLow) return -1;
    return space === undefined ? Infinity : space.freeBytes - lowDiskClearBytes(space);
  }

  /** Releases what nobody needs, and what exceeds the limit once `addedBytes` are added. */
  #trim(addedBytes: number): void {
    const before = this.#served();
    this.#options.retained.release(this.#neededAfter(), this.#limitBytes() - addedBytes);
    const after = this.#served();
    for (const { id } of before.filter((peer) => !after.includes(peer))) this.#onLost(id, "limit");
  }

  #abandon(reason: LostLog, index: number): undefined {
    for (const peer of this.#served()) if (getPosition(peer) < index) this.#onLost(peer.id, reason);
    void this.#options.retained.clear();
    return undefined;
  }

  #onLost(id: NodeId, reason: LostLog): void {
    const follower = this.#follower(id);
    follower.transfer ??= this.#createTransfer();
    follower.transfer.lostLog = reason;
    this.#options.env.log.warn(
      "released the log that a lagging member needs; it will need a snapshot",
      {
        "member-id": formatId(id),
        reason: reason === "limit" ? "it has fallen too far behind" : "disk space is low",
        remedy: reason === "limit" ? "write less, or give it a faster link" : "free up disk space",
      },
    );
  }

  #describe(progress: Progress): CatchUp | undefined {
    const { stableLog, retained, storeBytes, isConnected } = this.#options;
    const transfer = this.#followers.get(progress.id)?.transfer;
    if (transfer === undefined || !isConnected(progress.id)) return undefined;
    const { snapshots, snapshotBytes, received, written, failures } = transfer;
    const position = Math.min(getPosition(progress), stableLog.lastIndex());
    const inMemory = Math.max(position + 1, stableLog.firstIndex());
    const lostLog = this.#served().includes(progress) ? undefined : transfer.lostLog;
    const isBuffered = progress.state === "StateSnapshot" && received.perSecond === 0;
    const isSlow = received.isSettled && !isBuffered && received.perSecond < written.perSecond;
    const isStalled = received.isSettled && this.#isStalled(progress.id);
    const isFailing =
      failures !== undefined &&
      failures.count > TRANSIENT_FAILURES &&
      snapshotBytes <= failures.bytes;
    return {
      id: formatId(progress.id),
      ...(progress.state === "StateSnapshot" && {
        snapshot: { sentBytes: snapshotBytes, totalBytes: Math.max(snapshotBytes, storeBytes()) },
      }),
      snapshots,
      entries: stableLog.lastIndex() - position,
      logBytes:
        retained.bytesAfter(position) + stableLog.bytesIn(inMemory, stableLog.lastIndex() + 1),
      bytesPerSecond: received.perSecond,
      writeBytesPerSecond: written.perSecond,
      retainedBytes: retained.bytes,
      obstacle: isStalled ? "stalled" : (lostLog ?? (isSlow ? "slow" : undefined)),
      ...(isFailing && { obstacle: "failing", error: failures.error }),
    };
  }
}

/** Returns the index after which the leader may have to send entries. */
function getPosition({ state, match, next, pendingSnapshot }: Progress): number {
  // A late rejection of a probe can lower `next` during a snapshot.
  if (state === "StateSnapshot") return pendingSnapshot;
  return state === "StateReplicate" ? match : next - 1;
}

/** Measures how fast a counter has grown in the last few seconds. */
class RateMeter {
  readonly #windowMs: number;
  readonly #samples: { readonly atMs: number; readonly total: number }[] = [];

  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  /** True once the samples span the whole window. */
  get isSettled(): boolean {
    return this.#spanMs >= this.#windowMs;
  }

  get perSecond(): number {
    if (this.#spanMs === 0) return 0;
    return Math.round(
      ((this.#samples.at(-1)!.total - this.#samples[0]!.total) * 1000) / this.#spanMs,
    );
  }

  record(atMs: number, total: number): void {
    this.#samples.push({ atMs, total });
    while (atMs - (this.#samples[1]?.atMs ?? atMs) >= this.#windowMs) this.#samples.shift();
  }

  get #spanMs(): number {
    return (this.#samples.at(-1)?.atMs ?? 0) - (this.#samples[0]?.atMs ?? 0);
  }
}
