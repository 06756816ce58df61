/**
 * Delays and rejects requests. A rejection is delayed too, because a client that retries at once would otherwise load
 * the member as much as before.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Clock, Log } from "../../base/env/env.ts";
import { Reply } from "../../base/lib/reply.ts";
import { counter, gauge, labels, type MetricFamily } from "../../base/metrics/metric-family.ts";
import type { ActiveLimit } from "./rate-limiter.ts";
import type { RequestRange } from "./request-ranges.ts";

export const DELAY_MS_MAX = 500;
export const QUEUE_MS_MAX = 30_000;
export const DELAYED_REQUESTS_MAX = 8192;
const DELAYED_BYTES_MAX = 64 * 1024 * 1024;
const LOG_INTERVAL_MS = 60_000;
/** Shared, because capturing a stack would cost more than the rest of a rejection. */
const TOO_MANY_REQUESTS = EtcdError.from(EtcdErrors.tooManyRequests);

type Outcome = "delayed" | "rejected" | "reported";

export interface LimitedRequest {
  readonly user: string;
  readonly address: string;
  readonly ranges: readonly RequestRange[];
  readonly bytes: number;
  readonly isLogin: boolean;
  /** True if the request may resume a watch, which etcd's Go client ends for good if it is rejected. */
  readonly mayQueue: boolean;
}

export interface Verdict {
  readonly isAdmitted: boolean;
  /** Settles when the request may proceed or must fail. Undefined if it may proceed now. */
  readonly wait: Reply<void> | undefined;
}

export class Throttle {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #counts = { delayed: 0, rejected: 0, reported: 0, blocked: 0 };
  #delayedRequests = 0;
  #delayedBytes = 0;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Charges the request to its limits, unless it is rejected. */
  check(limits: readonly ActiveLimit[], request: LimitedRequest): Verdict {
    const nowMs = this.#clock.monotonicMs();
    const { bytes, isLogin } = request;
    const bucketOf = (limit: ActiveLimit): ActiveLimit => (isLogin ? limit.logins : limit);
    let strictest: ActiveLimit | undefined;
    let waitMs = 0;
    for (const limit of limits) {
      const ms = bucketOf(limit).waitMs(nowMs);
      if (limit.isEnforced && ms > waitMs) [strictest, waitMs] = [limit, ms];
    }
    if (strictest !== undefined && (waitMs > DELAY_MS_MAX || !this.#hasRoom(bytes, 1))) {
      const queued = request.mayQueue
        ? this.#queue(bucketOf(strictest).overflow, bytes)
        : undefined;
      this.#count(queued === undefined ? "rejected" : "delayed", strictest, request);
      return { isAdmitted: queued !== undefined, wait: queued ?? this.#reject(bytes) };
    }
    for (const limit of limits) {
      const bucket = bucketOf(limit);
      if (!limit.isEnforced && bucket.waitMs(nowMs) > 0) this.#count("reported", limit, request);
      else bucket.takeRequest(nowMs);
      bucket.takeBytes(nowMs, limit.requestShare(request.ranges, bytes));
    }
    if (strictest === undefined) return { isAdmitted: true, wait: undefined };
    this.#count("delayed", strictest, request);
    return { isAdmitted: true, wait: this.#delay(waitMs, bytes, (reply) => reply.resolve()) };
  }

  rejectBlocked(bytes: number): Reply<void> {
    this.#counts.blocked++;
    return this.#reject(bytes);
  }

  metrics(): MetricFamily[] {
    return [
      counter(
        "kvorum_throttled_requests_total",
        "Requests that a limit delayed, rejected or only reported, and requests of blocked clients.",
        Object.entries(this.#counts).map(([outcome, count]) => [labels({ outcome }), count]),
      ),
      gauge(
        "kvorum_throttled_requests_waiting",
        "Requests that a limit or a block is delaying now.",
        this.#delayedRequests,
      ),
    ];
  }

  /** Returns undefined if the queue is full. It leaves room in which rejections can still be delayed. */
  #queue(bucket: ActiveLimit, bytes: number): Reply<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    const waitMs = Math.max(DELAY_MS_MAX, bucket.waitMs(nowMs));
    if (waitMs > QUEUE_MS_MAX || !this.#hasRoom(bytes, 0.4)) return undefined;
    bucket.takeRequest(nowMs);
    return this.#delay(waitMs, bytes, (reply) => reply.resolve());
  }

  /** Rejections get half of the room, so that a flood of them cannot turn other clients' delays into errors. */
  #reject(bytes: number): Reply<void> {
    if (!this.#hasRoom(bytes, 0.5)) return Reply.rejected(TOO_MANY_REQUESTS);
    return this.#delay(DELAY_MS_MAX, bytes, (reply) => reply.reject(TOO_MANY_REQUESTS));
  }

  #hasRoom(bytes: number, share: number): boolean {
    const hasBytes = this.#delayedBytes + bytes <= DELAYED_BYTES_MAX * share;
    return hasBytes && this.#delayedRequests < DELAYED_REQUESTS_MAX * share;
  }

  #delay(delayMs: number, bytes: number, settle: (reply: Reply<void>) => void): Reply<void> {
    const reply = new Reply<void>();
    this.#delayedRequests++;
    this.#delayedBytes += bytes;
    this.#clock.setTimer(Math.ceil(delayMs), () => {
      this.#delayedRequests--;
      this.#delayedBytes -= bytes;
      settle(reply);
    });
    return reply;
  }

  #count(outcome: Outcome, active: ActiveLimit, { user, address }: LimitedRequest): void {
    this.#counts[outcome]++;
    active[outcome]++;
    const nowMs = this.#clock.monotonicMs();
    if (outcome === "rejected") active.lastRejectedMs = nowMs;
    if (nowMs - active.lastLoggedMs < LOG_INTERVAL_MS) return;
    active.lastLoggedMs = nowMs;
    const { target } = active.limit;
    const limit = target.user === "" ? `prefix ${quote(target.prefix)}` : `user ${user}`;
    this.#log.warn("requests exceed a limit", { limit, outcome, user, remote: address });
  }
}
