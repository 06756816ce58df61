/**
 * Detects that one of a peer's streams delivers nothing while the other works, as when a link drops only large packets.
 * The peer writes to each stream every second and any byte counts, so a link that is merely slow is not silent.
 */
import { LINK_HEARTBEAT_INTERVAL_MS } from "./protocol.ts";

interface Activity {
  /** When data last arrived, or else when the stream was opened. */
  lastMs: number;
  /** Since when data has arrived without a gap. Undefined until the first byte. */
  steadySinceMs?: number;
  closedMs?: number;
}

const GAP_MS = 2 * LINK_HEARTBEAT_INTERVAL_MS;

export class SilentStreamDetector {
  readonly #streams = new Map<object, Activity>();

  onOpen(stream: object, nowMs: number): void {
    this.#streams.set(stream, { lastMs: nowMs });
  }

  onData(stream: object, nowMs: number): void {
    const activity = this.#streams.get(stream);
    if (activity === undefined) return;
    if (activity.steadySinceMs === undefined) this.#forgetSilent(activity, nowMs);
    if (activity.steadySinceMs === undefined || nowMs - activity.lastMs > GAP_MS) {
      activity.steadySinceMs = nowMs;
    }
    activity.lastMs = nowMs;
  }

  /** A stream that was silent still counts until its successor has had the time to deliver something. */
  onClose(stream: object, nowMs: number): void {
    const activity = this.#streams.get(stream);
    if (activity === undefined) return;
    if (nowMs - activity.lastMs <= GAP_MS) return void this.#streams.delete(stream);
    for (const [other, { closedMs }] of this.#streams) {
      if (closedMs !== undefined) this.#streams.delete(other);
    }
    activity.closedMs = nowMs;
  }

  /** Silence counts only while the other stream delivers, because a pause of either process silences both. */
  hasSilentStream(nowMs: number, timeoutMs: number): boolean {
    let oldestMs = Infinity;
    for (const { lastMs, closedMs = nowMs } of this.#streams.values()) {
      if (nowMs - closedMs < 2 * timeoutMs) oldestMs = Math.min(oldestMs, lastMs);
    }
    for (const { lastMs, steadySinceMs = Infinity } of this.#streams.values()) {
      if (lastMs - Math.max(oldestMs, steadySinceMs) > timeoutMs) return true;
    }
    return false;
  }

  /** A new stream that delivers has replaced a silent one, whose end may never have reached this member. */
  #forgetSilent(successor: Activity, nowMs: number): void {
    const others = [...this.#streams].filter(([, activity]) => activity !== successor);
    others.sort(([, a], [, b]) => b.lastMs - a.lastMs);
    // A peer has two streams at most.
    for (const [position, [stream, { lastMs }]] of others.entries()) {
      if (position > 0 || nowMs - lastMs > GAP_MS) this.#streams.delete(stream);
    }
  }
}
