/** Counts one call, and decides whether each of its requests may proceed. */
import { getExact, type MethodOptions, type WatchResponse } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import type { Reply } from "../../base/lib/reply.ts";
import type { CallMeter, Credentials, WatcherMeter, WatchId } from "../../member/interfaces.ts";
import { EventsResponse } from "../../store/mvcc/watch/watch-response.ts";
import type { Blocks } from "./blocks.ts";
import { type ActiveLimit, NO_LIMITS, type RateLimiter } from "./rate-limiter.ts";
import { detachRange, isSingleKey, NO_RANGES, type RequestRange } from "./request-ranges.ts";
import type { Throttle } from "./throttle.ts";
import type { TrackedConnection, WatcherSet } from "./tracked-connection.ts";
import type { UsageWindow } from "./usage-window.ts";

/**
 * - `health` is never restrained, and neither is `admin` for the root role.
 * - `renewal` and `control` (a message that manages a stream) can be blocked, but not limited.
 */
export type RequestKind = MethodOptions["traffic"] | "control";

/**
 * Typical costs of the work that requests share and that cannot be timed for each: the transport, the log, and encoding.
 * Handlers, slices, long applies and password checks are timed.
 */
const REQUEST_MS = 0.02;
const PROPOSAL_MS = 0.04;
const BYTE_MS = 2e-6;

/** Identifies the user of a call. No method throws. */
export interface Users {
  readonly isEnabled: boolean;
  findUser(credentials: Credentials): string | undefined;
  hasUser(user: string): boolean;
  /** True for everyone while auth is disabled. */
  isRoot(user: string): boolean;
}

/** The state that the meters of all calls share. */
export interface MeterContext {
  readonly clock: Clock;
  readonly accounts: Users;
  readonly usage: UsageWindow;
  readonly limiter: RateLimiter;
  readonly throttle: Throttle;
  readonly blocks: Blocks;
  /** The time of the latest tick, which saves reading the clock for each request. */
  readonly tickMs: number;
  takePasswordMs(): number;
}

interface StreamMeter {
  readonly connection: TrackedConnection;
  readonly user: string;
  ranges: readonly RequestRange[];
}

/** Tracks the watchers of one stream, so that they can be listed and their events count toward their keys. */
class MeteredWatchers implements WatcherSet, WatcherMeter {
  readonly watchers: Map<WatchId, { readonly ranges: readonly RequestRange[] }> = new Map();
  readonly #meter: StreamMeter;

  constructor(meter: StreamMeter) {
    this.#meter = meter;
    meter.connection.watchStreams.add(this);
  }

  get user(): string {
    return this.#meter.user;
  }

  add(watchId: WatchId, range: RequestRange): void {
    this.watchers.set(watchId, { ranges: [detachRange(range)] });
  }

  remove(watchId: WatchId): void {
    this.watchers.delete(watchId);
  }

  sending(response: WatchResponse): void {
    const watchId =
      response instanceof EventsResponse ? response.id : getExact(response, "watchId");
    this.#meter.ranges = this.watchers.get(watchId)?.ranges ?? NO_RANGES;
    if (response.canceled) this.watchers.delete(watchId);
  }

  close(): void {
    this.#meter.connection.watchStreams.delete(this);
  }
}

export class RequestMeter implements CallMeter {
  readonly connection: TrackedConnection;
  credentials: Credentials | undefined = undefined;
  /** The authenticated user, or the name in the certificate while auth is disabled. Empty if unknown. */
  user = "";
  /** The keys that responses and time are counted toward. */
  ranges: readonly RequestRange[] = NO_RANGES;
  readonly #control: MeterContext;
  /** Undefined until the first request. */
  #kind: RequestKind | undefined = undefined;
  #isOperatorLogin = false;
  #mayLoginQueue = false;
  /** For each limit on bytes, what the response was charged in advance, and what it has used. */
  #prepaid: Map<ActiveLimit, { readonly bytes: number; sentBytes: number }> | undefined = undefined;

  constructor(control: MeterContext, connection: TrackedConnection) {
    this.#control = control;
    this.connection = connection;
    connection.openCalls++;
  }

  get hasLaterWork(): boolean {
    const { ranges } = this;
    if (ranges.length === 0) return this.#kind === "login";
    return ranges.length > 1 || !isSingleKey(ranges[0]!);
  }

  get isBlocked(): boolean {
    return this.#control.blocks.has(this.user, this.connection.host);
  }

  /** Names the user. Returns false if the credentials are unknown to this member, which may be lagging. */
  identify(credentials: Credentials): boolean {
    const { connection } = this;
    const { accounts } = this.#control;
    const { token, certificateName = "" } = credentials;
    if (!accounts.isEnabled) return this.#setUser(certificateName);
    if (token === connection.token && certificateName === connection.certificateName) {
      return this.#setUser(connection.credentialsUser);
    }
    const user = accounts.findUser(credentials);
    if (user === undefined) return token === undefined;
    connection.token = token;
    connection.certificateName = certificateName;
    connection.credentialsUser = user;
    return this.#setUser(user);
  }

  /** Counts a request. If it returns a reply, the request must wait for it, and fails if it rejects. */
  admit(
    kind: RequestKind,
    ranges: readonly RequestRange[],
    bytes: number,
  ): Reply<void> | undefined {
    const { connection, user } = this;
    const { usage, accounts, limiter, throttle } = this.#control;
    this.#kind = kind;
    this.ranges = ranges;
    const isExempt =
      kind === "health" ||
      (kind === "admin" && accounts.isRoot(user)) ||
      (kind === "login" && this.#isOperatorLogin);
    if (connection.loginMs > 0) this.#settleLogin(kind, isExempt);
    let wait: Reply<void> | undefined;
    let ms = REQUEST_MS + bytes * BYTE_MS;
    if (!isExempt && this.isBlocked) {
      wait = throttle.rejectBlocked(bytes);
    } else if (!isExempt && kind !== "renewal" && kind !== "control") {
      const limits = limiter.match(user, ranges);
      if (limits.length > 0) wait = this.#check(limits, bytes);
      if (wait === undefined && (kind === "write" || kind === "grant")) ms += PROPOSAL_MS;
    }
    const row = connection.rowOf(user, usage);
    row.requests++;
    row.bytes += bytes;
    row.ms += ms;
    if (kind === "grant" || kind === "renewal") row.leases++;
    if (wait !== undefined) row.throttled++;
    usage.addToKeys(ranges, 1, bytes, ms);
    connection.requests++;
    connection.bytes += bytes;
    connection.lastRequestMs = this.#control.tickMs;
    return wait;
  }

  /**
   * Like `admit`, for a login. An unknown name is not shown, because it may be a mistyped password. The first login of
   * a root user on a connection is exempt, so that the operator can always undo a limit or a block.
   */
  admitLogin(name: string, bytes: number, mayQueue = false): Reply<void> | undefined {
    const { connection } = this;
    const { accounts } = this.#control;
    const isKnown = accounts.isEnabled && accounts.hasUser(name);
    if (accounts.isEnabled) this.#setUser(isKnown ? name : "");
    this.#isOperatorLogin =
      !accounts.isEnabled || (isKnown && !connection.hasLoggedIn && accounts.isRoot(name));
    connection.hasLoggedIn = true;
    this.#mayLoginQueue = mayQueue;
    return this.admit("login", NO_RANGES, bytes);
  }

  /** Counts a response. */
  sent(bytes: number, content?: unknown): void {
    const { connection, ranges, user } = this;
    const { usage, limiter, clock } = this.#control;
    const row = connection.rowOf(user, usage);
    row.bytes += bytes;
    row.ms += bytes * BYTE_MS;
    usage.addToKeys(ranges, 0, bytes, bytes * BYTE_MS);
    connection.bytes += bytes;
    const kind = this.#kind;
    const isLimited = kind === "read" || kind === "write" || kind === "watch" || kind === "control";
    for (const limit of isLimited ? limiter.match(user, ranges) : NO_LIMITS) {
      const share = limit.responseShare(ranges, bytes, content);
      limit.takeBytes(clock.monotonicMs(), share);
      const prepaid = this.#prepaid?.get(limit);
      if (prepaid !== undefined) prepaid.sentBytes += share;
    }
  }

  /** Counts work that was timed. */
  worked(ms: number): void {
    const { usage } = this.#control;
    this.connection.rowOf(this.user, usage).ms += ms;
    usage.addToKeys(this.ranges, 0, 0, ms);
  }

  /** Counts the password check that has just finished. */
  checkedPassword(isCorrect: boolean): void {
    const ms = this.#control.takePasswordMs();
    if (isCorrect && this.#isOperatorLogin) this.connection.loginMs = ms;
    else this.worked(ms);
  }

  openWatchers(): MeteredWatchers {
    return new MeteredWatchers(this);
  }

  /** Marks a call that can stay open for long, so that `client kill` finds it by its user. */
  keepOpen(): void {
    this.connection.longCalls.add(this);
  }

  /** Call once, when the call ends. A call that failed before its first request counts as one. */
  close(): void {
    const { connection } = this;
    connection.openCalls--;
    if (connection.longCalls.size > 0) connection.longCalls.delete(this);
    if (this.#kind === undefined) void this.admit("health", NO_RANGES, 0);
    if (this.#prepaid === undefined) return;
    for (const [limit, { bytes, sentBytes }] of this.#prepaid) {
      limit.takeBytes(this.#control.clock.monotonicMs(), -bytes);
      limit.observeResponse(sentBytes);
    }
  }

  #setUser(user: string): true {
    this.user = user;
    if (user !== "") this.connection.user = user;
    return true;
  }

  #settleLogin(kind: RequestKind, isExempt: boolean): void {
    const { connection } = this;
    if (kind === "health") return;
    if (!isExempt) connection.rowOf(connection.user, this.#control.usage).ms += connection.loginMs;
    connection.loginMs = 0;
  }

  #check(limits: readonly ActiveLimit[], bytes: number): Reply<void> | undefined {
    const { throttle, clock } = this.#control;
    const { address } = this.connection.transport;
    const isLogin = this.#kind === "login";
    const { isAdmitted, wait } = throttle.check(limits, {
      user: this.user,
      address,
      ranges: this.ranges,
      bytes,
      isLogin,
      mayQueue: isLogin ? this.#mayLoginQueue : this.#kind === "watch",
    });
    if (isAdmitted && (this.#kind === "read" || this.#kind === "write")) {
      for (const limit of limits.filter((active) => active.limit.bytesPerSecond > 0)) {
        limit.takeBytes(clock.monotonicMs(), limit.expectedResponseBytes);
        (this.#prepaid ??= new Map()).set(limit, {
          bytes: limit.expectedResponseBytes,
          sentBytes: 0,
        });
      }
    }
    return wait;
  }
}
