/**
 * Keeps any number of leases alive over one stream, which is reopened when it breaks.
 *
 * Each lease is renewed after a third of its TTL. It has one request in flight, so a response is never taken for that of a
 * later request. If none arrives within another third of the TTL, or 1.5 times the last latency if that is longer, the
 * member is assumed to be stalled or partitioned, and the stream is reopened on another member. A stall of this process
 * does not count toward that. A lease is lost when the server reports a TTL of 0, or when a full TTL has elapsed since
 * the last acknowledged request was sent.
 *
 * grpc-js writes one message of a stream per iteration of the event loop. While iterations are slow, each lease is
 * therefore also renewed with a call of its own.
 */
import {
  EtcdError,
  EtcdErrors,
  Lease,
  LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
} from "@kvorum/proto";
import { ACTIVE_TICK_MS, activeNow } from "../transport/active-time.ts";
import { CallScope } from "../transport/call-scope.ts";
import { runInPollPhase } from "../transport/poll-phase.ts";
import type { Invoker } from "../failover/invoker.ts";
import type { OpenStream, ResumingStream } from "../failover/resuming-stream.ts";
import { cancelable, type DisposableGenerator } from "./cancelable.ts";
import { checkCallOptions, checkId } from "../transport/check-argument.ts";
import { ResponseQueue } from "./response-queue.ts";

const REOPEN_MS = 500;
/** The timeout for the first response, while the TTL is unknown. */
const FIRST_RESPONSE_TIMEOUT_MS = 10_000;
const RESPONSE_BUFFER_SIZE = 16;

export interface KeepAliveOptions {
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for the first response before the lease is considered lost. Default: 10 s. */
  readonly firstResponseTimeoutMs?: number | undefined;
  /** Reports the lease as lost this long before it can expire. Must be less than the TTL. Default: 0. */
  readonly graceMs?: number | undefined;
  /** @internal */
  readonly onRenewed?: RenewalListener | undefined;
}

/** `expiresAt` is the monotonic time at which the lease counts as lost. */
type RenewalListener = (
  lease: Readonly<Pick<LeaseState, "expiresAt" | "latencyMs" | "isResumed">>,
) => void;

interface LeaseState {
  /** The TTL minus the grace period. */
  ttlMs: number;
  graceMs: number;
  nextSendAt: number;
  /** The send time of the latest request on the stream. */
  sentAt: number;
  /** The same in active time. */
  activeSentAt: number;
  /** How long the last response took, in active time. */
  latencyMs: number;
  isAcked: boolean;
  /** The send time of the latest call outside the stream. */
  calledAt: number;
  /** True until the first response on a new stream has been delivered. */
  isResumed: boolean;
  /** The send time of the latest request that has a response. */
  renewedAt: number;
  expiresAt: number;
  readonly queues: Map<ResponseQueue<LeaseKeepAliveResponse>, RenewalListener | undefined>;
}

export class KeepAliveLoop {
  readonly #invoker: Invoker;
  readonly #leases = new Map<bigint, LeaseState>();
  #resuming: ResumingStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> | undefined;
  #stream: OpenStream<LeaseKeepAliveRequest> | undefined;
  #stop: AbortController | undefined;
  /** The active time of the last response on the stream. */
  #respondedAt = 0;
  #tickedAt = 0;
  /** The length of the event loop's last stall, until a tick is on time again. */
  #stallMs = 0;

  constructor(invoker: Invoker) {
    this.#invoker = invoker;
  }

  /** Starts renewing immediately. Stops when the generator is closed or `signal` aborts. */
  keepAlive(id: bigint, options: KeepAliveOptions): DisposableGenerator<LeaseKeepAliveResponse> {
    checkId("ID", id);
    checkCallOptions(options, ["signal", "firstResponseTimeoutMs", "graceMs"]);
    // Responses are matched by their signed ID.
    const ID = BigInt.asIntN(64, id);
    const {
      signal,
      firstResponseTimeoutMs = FIRST_RESPONSE_TIMEOUT_MS,
      graceMs = 0,
      onRenewed,
    } = options;
    const queue = new ResponseQueue<LeaseKeepAliveResponse>(RESPONSE_BUFFER_SIZE);
    const end = (): void => {
      unsubscribe();
      queue.end();
      this.#removeConsumer(ID, queue);
    };
    // Many leases may share a signal, and a scope adds only one listener to it.
    const unsubscribe = new CallScope(undefined, signal).onAbort(end);
    if (signal?.aborted === true) {
      queue.end();
    } else {
      this.#addConsumer(ID, queue, { firstResponseTimeoutMs, graceMs, onRenewed });
    }
    return cancelable(this.#responses(queue, end), end);
  }

  async *#responses(
    queue: ResponseQueue<LeaseKeepAliveResponse>,
    end: () => void,
  ): AsyncGenerator<LeaseKeepAliveResponse, void, void> {
    try {
      yield* queue;
    } finally {
      end();
    }
  }

  #addConsumer(
    ID: bigint,
    queue: ResponseQueue<LeaseKeepAliveResponse>,
    {
      firstResponseTimeoutMs,
      graceMs,
      onRenewed,
    }: KeepAliveOptions & { readonly firstResponseTimeoutMs: number; readonly graceMs: number },
  ): void {
    const now = performance.now();
    let lease = this.#leases.get(ID);
    if (lease === undefined) {
      lease = {
        ttlMs: firstResponseTimeoutMs,
        graceMs,
        nextSendAt: now,
        sentAt: now,
        activeSentAt: 0,
        latencyMs: 0,
        isAcked: true,
        calledAt: -Infinity,
        isResumed: false,
        renewedAt: 0,
        expiresAt: now + firstResponseTimeoutMs,
        queues: new Map(),
      };
      this.#leases.set(ID, lease);
    }
    lease.graceMs = Math.max(lease.graceMs, graceMs);
    lease.queues.set(queue, onRenewed);
    if (this.#stop === undefined) {
      this.#start();
    } else {
      this.#sendIfDue(ID, lease, now);
    }
  }

  #removeConsumer(ID: bigint, queue: ResponseQueue<LeaseKeepAliveResponse>): void {
    const lease = this.#leases.get(ID);
    lease?.queues.delete(queue);
    if (lease?.queues.size === 0) this.#remove(ID);
  }

  #remove(ID: bigint): void {
    this.#leases.delete(ID);
    if (this.#leases.size === 0) this.#stop?.abort();
  }

  #fail(ID: bigint, error: EtcdError): void {
    for (const queue of this.#leases.get(ID)?.queues.keys() ?? []) {
      queue.fail(error);
    }
    this.#remove(ID);
  }

  #start(): void {
    const stop = new AbortController();
    this.#stop = stop;
    const scope = this.#invoker.scope({ signal: stop.signal });
    this.#tickedAt = performance.now();
    const timer = setInterval(() => this.#tick(), ACTIVE_TICK_MS);
    scope.onEnd(() => {
      clearInterval(timer);
      if (this.#stop === stop) this.#stop = undefined;
      this.#failAll();
    });
    void this.#run(scope);
  }

  // The loop stops when no leases remain or when the client closes. Only the second case leaves leases to fail.
  #failAll(): void {
    if (!this.#invoker.isClosed) return;
    for (const ID of [...this.#leases.keys()]) {
      this.#fail(ID, EtcdError.from(EtcdErrors.contextCanceled));
    }
  }

  async #run(scope: CallScope): Promise<void> {
    let own: OpenStream<LeaseKeepAliveRequest> | undefined;
    const resuming = this.#invoker.bidiStream(
      Lease.leaseKeepAlive,
      {},
      {
        onOpen: (stream) => {
          if (scope.isAborted) return;
          this.#stream = own = stream;
          this.#sendAll();
        },
        onClose: () => {
          if (this.#stream === own) this.#stream = undefined;
        },
        waitingSince: () => {
          const sentAt = this.#oldestUnacked()?.[1].activeSentAt ?? Infinity;
          return performance.now() - (activeNow() - Math.max(sentAt, this.#respondedAt));
        },
      },
    );
    this.#resuming = resuming;
    while (!scope.isAborted) {
      try {
        for await (const response of resuming.responses(scope)) this.#onResponse(response);
      } catch {
        // The leases are valid until their TTL ends, and an operator may restore a permission or a password until then.
        // If not, the error is reported with their loss.
        this.#sendRejectedLast();
      }
      await scope.sleep(REOPEN_MS);
    }
  }

  #oldestUnacked(): readonly [bigint, LeaseState] | undefined {
    let oldest: readonly [bigint, LeaseState] | undefined;
    for (const entry of this.#leases) {
      if (!entry[1].isAcked && entry[1].sentAt < (oldest?.[1].sentAt ?? Infinity)) oldest = entry;
    }
    return oldest;
  }

  /** A rejected renewal ends the stream, and must not keep the leases behind it from being renewed. */
  #sendRejectedLast(): void {
    const rejected = this.#oldestUnacked();
    if (rejected === undefined) return;
    this.#leases.delete(rejected[0]);
    this.#leases.set(...rejected);
  }

  #onResponse(response: LeaseKeepAliveResponse): void {
    const lease = this.#leases.get(response.ID);
    this.#respondedAt = activeNow();
    if (lease === undefined) return;
    lease.latencyMs = this.#respondedAt - lease.activeSentAt;
    lease.isAcked = true;
    this.#accept(lease, response, lease.sentAt);
  }

  #accept(lease: LeaseState, response: LeaseKeepAliveResponse, sentAt: number): void {
    if (response.TTL <= 0) {
      this.#fail(response.ID, EtcdError.from(EtcdErrors.leaseNotFound));
      return;
    }
    const ttlMs = response.TTL * 1000 - lease.graceMs;
    lease.ttlMs = ttlMs;
    lease.renewedAt = Math.max(lease.renewedAt, sentAt);
    lease.nextSendAt = lease.renewedAt + ttlMs / 3;
    lease.expiresAt = lease.renewedAt + ttlMs;
    for (const [queue, onRenewed] of lease.queues) {
      onRenewed?.(lease);
      queue.push(response);
    }
    lease.isResumed = false;
    // The response may have waited during a stall, and the next tick may follow another.
    if (performance.now() - sentAt <= ACTIVE_TICK_MS) return;
    void this.#callIfNeeded(response.ID, lease);
    this.#sendIfDue(response.ID, lease, performance.now());
  }

  #tick(): void {
    const now = performance.now();
    this.#stallMs = Math.max(0, now - this.#tickedAt - ACTIVE_TICK_MS);
    this.#tickedAt = now;
    if ([...this.#leases.values()].some((lease) => this.#needsOwnCall(lease, now))) {
      runInPollPhase(() => this.#leases.forEach((lease, ID) => void this.#callIfNeeded(ID, lease)));
    }
    this.#sendDue(now);
    this.#cancelIfUnresponsive(activeNow());
    for (const [ID, { expiresAt }] of this.#leases) {
      if (expiresAt >= now + ACTIVE_TICK_MS) continue;
      // Timers run before I/O, so after a stall the response may be waiting in the socket.
      const check = (): unknown => setImmediate(() => this.#failIfNotRenewed(ID, expiresAt));
      if (expiresAt <= now) check();
      else setTimeout(check, expiresAt - now).unref();
    }
  }

  #failIfNotRenewed(ID: bigint, expiresAt: number): void {
    if (this.#leases.get(ID)?.expiresAt !== expiresAt) return;
    const error = leaseExpiredError();
    this.#fail(ID, this.#resuming?.explain(error) ?? error);
  }

  #cancelIfUnresponsive(now: number): void {
    const isUnresponsive = [...this.#leases.values()].some(
      (lease) =>
        !lease.isAcked &&
        now - Math.max(lease.activeSentAt, this.#respondedAt) >
          Math.max(lease.ttlMs / 3, 1.5 * lease.latencyMs),
    );
    if (isUnresponsive) {
      this.#stream?.abandon();
      this.#stream = undefined;
    }
  }

  #sendAll(): void {
    for (const lease of this.#leases.values()) {
      lease.nextSendAt = 0;
      lease.isResumed = true;
      lease.isAcked = true;
    }
    this.#sendDue(performance.now());
  }

  #sendDue(now: number): void {
    for (const [ID, lease] of this.#leases) this.#sendIfDue(ID, lease, now);
  }

  /** A renewal is sent early if another stall would make it late. */
  #sendIfDue(ID: bigint, lease: LeaseState, now: number): void {
    const stream = this.#stream;
    const isDue = now + this.#stallMs >= lease.nextSendAt && now < lease.expiresAt;
    if (!isDue || !lease.isAcked || stream === undefined) return;
    // Calls renew the leases meanwhile, and the stream would only build up a backlog.
    if (this.#stallMs > slowMs(lease) && this.#leases.size > 1) return;
    lease.sentAt = now;
    lease.activeSentAt = activeNow();
    lease.isAcked = false;
    stream.write(LeaseKeepAliveRequest.create({ ID }));
  }

  /** A call does not wait for the previous one, whose response may take several slow iterations to be read. */
  #needsOwnCall(
    { ttlMs, isAcked, sentAt, activeSentAt, calledAt, nextSendAt }: LeaseState,
    now: number,
  ): boolean {
    const limitMs = slowMs({ ttlMs });
    const isDue = now + this.#stallMs >= nextSendAt && now - calledAt > limitMs;
    if (!isDue || this.#stream === undefined || now - Math.max(sentAt, calledAt) >= ttlMs)
      return false;
    const isBehindOthers = !isAcked && this.#respondedAt > activeSentAt && now - sentAt > limitMs;
    return this.#stallMs > limitMs || isBehindOthers;
  }

  /**
   * The server ends the call, because resetting each stream delays the other responses of a TLS connection by whole
   * iterations. After a failure, the lease is still due.
   */
  async #callIfNeeded(ID: bigint, lease: LeaseState): Promise<void> {
    const sentAt = performance.now();
    if (!this.#needsOwnCall(lease, sentAt)) return;
    lease.calledAt = sentAt;
    const method = Lease.leaseKeepAlive;
    const options = { timeoutMs: Math.ceil(lease.ttlMs), signal: this.#stop?.signal };
    const response = await this.#invoker
      .read(method.path, options, (connection, metadata, scope) =>
        connection.unary(method, { ID }, metadata, { scope }),
      )
      .catch(() => undefined);
    if (response !== undefined && this.#leases.get(ID) === lease)
      this.#accept(lease, response, sentAt);
  }
}

/** A stall or a wait of this length endangers the lease. */
function slowMs({ ttlMs }: Pick<LeaseState, "ttlMs">): number {
  return Math.max(ACTIVE_TICK_MS, ttlMs / 10);
}

export function leaseExpiredError(): EtcdError {
  const cause = new Error("no keep-alive response within the lease TTL");
  return EtcdError.from(EtcdErrors.leaseNotFound, { cause });
}
