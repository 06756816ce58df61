/**
 * One HTTP/2 connection and its calls. A channel never reconnects, because the next connection may lead to another
 * server than the one that the caller has checked. However it ends, the calls that have started may finish.
 */
import { CLUSTER_ID_METADATA, GrpcCode, LOG_POSITION_METADATA } from "@kvorum/proto";
import { ACTIVE_TICK_MS, activeNow } from "./active-time.ts";
import type { Call } from "./call.ts";
import { CallQueue } from "./call-queue.ts";
import type { Dialed, Dialer } from "./dialer.ts";
import type { EarlyResponse } from "./early-query.ts";
import { startKeepalive } from "./keepalive.ts";
import { LogPosition } from "./log-position.ts";
import type { TransportOptions } from "./options.ts";

/** If the server's stream limit lets no waiting call start for this long, long-lived calls hold all the streams. */
const BLOCKED_MS = 500;
/** At most this many calls start in one iteration of the event loop, so that responses and timers get their turn. */
const STARTS_MAX = 500;
/** nghttp2 ends a connection that receives data while more than 5000 frames other than DATA wait to be sent. */
const QUEUED_FRAMES_MAX = 2000;
/** Node.js has no event for a session whose socket accepts data again. */
const CONGESTED_POLL_MS = 5;

/** The last three states are final. "failed" follows "connecting", and "lost" follows "connected". */
export type ChannelState = "idle" | "connecting" | "connected" | "failed" | "lost" | "closed";

export type AnyCall = Pick<Call, "scope" | "kind" | "start" | "refuse" | "onRelease">;

export class Channel {
  readonly position: LogPosition = new LogPosition();
  state: ChannelState = "idle";
  /** The time at which the channel started to connect, and then the time at which it connected. */
  since = 0;
  dialed: Dialed | undefined;
  lacksHealthService = false;
  hadTooManyPings = false;
  /** A connection has 2^30 stream IDs, and every call after the last one would fail. */
  callsLeft: number = 2 ** 29;
  readonly #options: TransportOptions;
  readonly #onChange: (channel: Channel) => void;
  readonly #running = new Set<AnyCall>();
  /** Node.js would queue these calls too, but could not tell that one was never sent. */
  readonly #waiting = new CallQueue<AnyCall>();
  #startsLeft = STARTS_MAX;
  #isRefillDue = false;
  #isCongested = false;
  #foregroundCalls = 0;
  #dialer: Dialer | undefined;
  #isDraining = false;
  #advancedAt = 0;
  #blockedTimer: NodeJS.Timeout | undefined;
  #stopKeepalive: (() => void) | undefined;

  /** Calls `onChange` when the channel has connected or failed, and when it ends with calls or a connection. */
  constructor(options: TransportOptions, onChange: (channel: Channel) => void) {
    this.#options = options;
    this.#onChange = onChange;
  }

  /** The calls that are running or waiting. */
  get calls(): number {
    return this.#running.size + this.#waiting.size;
  }

  /** True while calls wait for this process alone, and neither for the socket nor for the server's stream limit. */
  get hasBacklog(): boolean {
    return this.#waiting.size > 0 && !this.#isCongested && this.#blockedTimer === undefined;
  }

  /** True while it accepts calls, if only through `enqueue`. */
  get isOpen(): boolean {
    return this.state === "connected" || this.state === "connecting";
  }

  connect(dialer: Dialer): void {
    this.state = "connecting";
    this.since = performance.now();
    this.#dialer = dialer;
    dialer.start((dialed) => {
      if (dialed === undefined) return this.#end("failed");
      this.state = "connected";
      this.#adopt(dialed);
      this.#startWaiting();
      this.#onChange(this);
    });
  }

  start(call: AnyCall): void {
    if (this.state === "connected") this.enqueue(call);
    else call.refuse();
  }

  /** Like `start`, but also waits for a connection that is being opened. */
  enqueue(call: AnyCall): void {
    this.callsLeft--;
    this.#countForeground(call, 1);
    call.onRelease = () => this.#release(call);
    this.#waiting.add(call);
    if (this.state === "connected") this.#startWaiting();
  }

  close(): void {
    this.#dialer?.cancel();
    if (this.state === "connected" || this.#waiting.size > 0) this.#end("closed");
    else if (this.dialed === undefined) this.state = "closed";
  }

  /** Accepts calls until none is left, and then closes. */
  drain(): void {
    this.#isDraining = true;
    if (this.calls === 0) this.close();
  }

  #adopt(dialed: Dialed): void {
    this.dialed = dialed;
    this.since = performance.now();
    dialed.session.setKeepsProcessAlive(this.#foregroundCalls > 0);
    this.#stopKeepalive = startKeepalive(dialed, this.#options, () => this.#running.size > 0);
    dialed.session.onDisconnect((hadTooManyPings) => {
      this.hadTooManyPings = hadTooManyPings;
      if (this.state === "connected") this.#end("lost");
    });
    if (dialed.earlyResponse) void this.position.share(this.#readPosition(dialed.earlyResponse));
  }

  async #readPosition(response: EarlyResponse): Promise<undefined> {
    const headers = await response;
    if (headers === undefined) return;
    this.lacksHealthService ||= Number(headers["grpc-status"]) === GrpcCode.Unimplemented;
    this.position.update(headers[LOG_POSITION_METADATA], headers[CLUSTER_ID_METADATA]);
  }

  /** Starts calls in their order, as far as the server's stream limit and `#startsLeft` allow. */
  #startWaiting(): void {
    const { session } = this.dialed!;
    while (this.#waiting.size > 0) {
      if (this.#running.size >= session.streamsMax) return this.#watchWaiting();
      if (session.isDestroyed) this.#startsLeft = 0;
      // The refill comes early, so that a small group of calls never waits for it.
      if (this.#startsLeft <= STARTS_MAX / 2 && !this.#isRefillDue) {
        this.#isRefillDue = true;
        setImmediate(() => this.#refill());
      }
      if (this.#startsLeft === 0) break;
      this.#startsLeft--;
      const call = this.#waiting.shift();
      this.#running.add(call);
      if (this.#blockedTimer !== undefined) this.#advancedAt = activeNow();
      call.start(session);
    }
    clearInterval(this.#blockedTimer);
    this.#blockedTimer = undefined;
  }

  #refill(): void {
    if (this.state !== "connected") return;
    const { session } = this.dialed!;
    // Node.js reports the end of a session only after its socket has closed.
    if (session.isDestroyed) return this.#end("lost");
    this.#isCongested = session.queuedFrames > QUEUED_FRAMES_MAX;
    if (this.#isCongested) return void setTimeout(() => this.#refill(), CONGESTED_POLL_MS).unref();
    this.#isRefillDue = false;
    this.#startsLeft = STARTS_MAX;
    this.#startWaiting();
  }

  /** Closing a blocked channel sends the waiting calls and all later ones to a new connection. */
  #watchWaiting(): void {
    if (this.#blockedTimer !== undefined) return;
    this.#advancedAt = activeNow();
    this.#blockedTimer = setInterval(() => {
      if (activeNow() - this.#advancedAt >= BLOCKED_MS) this.close();
    }, ACTIVE_TICK_MS).unref();
  }

  /** A background call, such as a probe of a frozen member, lets the process exit. */
  #countForeground({ scope }: AnyCall, change: number): void {
    if (scope.isBackground) return;
    this.#foregroundCalls += change;
    this.dialed?.session.setKeepsProcessAlive(this.#foregroundCalls > 0);
  }

  #release(call: AnyCall): void {
    this.#countForeground(call, -1);
    this.#running.delete(call);
    if (this.state === "connecting" && this.calls === 1) this.close();
    this.#waiting.delete(call);
    if (this.state !== "connected") return this.#closeSessionIfIdle();
    this.#startWaiting();
    if (this.callsLeft <= 0 || (this.#isDraining && this.calls === 0)) this.close();
  }

  #end(state: "failed" | "lost" | "closed"): void {
    this.state = state;
    clearInterval(this.#blockedTimer);
    while (this.#waiting.size > 0) this.#waiting.shift().refuse();
    this.#closeSessionIfIdle();
    this.#onChange(this);
  }

  #closeSessionIfIdle(): void {
    if (this.#running.size > 0 || this.#stopKeepalive === undefined) return;
    this.#stopKeepalive();
    this.#stopKeepalive = undefined;
    this.dialed!.session.close();
  }
}
