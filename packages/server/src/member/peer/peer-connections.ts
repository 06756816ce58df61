/**
 * A connection pool for small requests to one peer. Connections are kept alive, because opening one per
 * request would cost more than the request itself and exhaust the ports on both hosts.
 */
import { Agent, type AgentOptions } from "node:http";
import type { Clock } from "../../base/env/env.ts";
import { type QueueItem, FifoQueue } from "../../base/lib/fifo-queue.ts";
import { isSecureUrl, parseUrl } from "../../base/lib/member-url.ts";
import { SecureAgent } from "./dialer.ts";
import { callPeer, type PeerCall, type PeerReply, StaleConnectionError } from "./peer-client.ts";
import { IDLE_CONNECTION_MS, PATHS, POOLED_CONNECTIONS_MAX } from "./protocol.ts";

/**
 * This many requests start at once, and additional ones are queued. While some are queued, each response starts two, so
 * the pool doubles with each round trip instead of stalling the event loop with hundreds of TLS handshakes.
 */
const IN_FLIGHT_INITIAL = 64;
/** Maximum number of queued requests. Additional requests are rejected. */
const QUEUED_MAX = 10_000;

const AGENT_OPTIONS: AgentOptions = {
  keepAlive: true,
  maxFreeSockets: POOLED_CONNECTIONS_MAX,
  timeout: IDLE_CONNECTION_MS,
};

interface Waiter extends QueueItem {
  /** Called without an error when a slot becomes free, or with an error on timeout. */
  readonly settle: (error?: Error) => void;
}

export class PeerConnections {
  readonly #plain = new Agent(AGENT_OPTIONS);
  readonly #secure = new SecureAgent(AGENT_OPTIONS);
  readonly #slots: Slots;
  /** TimeToLive requests may wait for a long apply, and must not keep renewals from starting. */
  readonly #querySlots: Slots;
  #isClosed = false;

  constructor(clock: Clock, inFlightMax: number = POOLED_CONNECTIONS_MAX) {
    this.#slots = new Slots(clock, inFlightMax);
    this.#querySlots = new Slots(clock, Math.ceil(inFlightMax / 4));
  }

  /**
   * Sends one request, like `callPeer`. `timeoutMs` applies separately to the wait for a free slot and to the
   * wait for the response. The peer may receive the request twice, so it must be idempotent.
   */
  async call(baseUrl: string, call: PeerCall): Promise<PeerReply> {
    const slots = call.path === PATHS.leasesInternal ? this.#querySlots : this.#slots;
    await slots.acquire(call.timeoutMs);
    let reply: PeerReply | undefined;
    try {
      reply = await this.#send(baseUrl, call);
      return reply;
    } finally {
      slots.release(reply !== undefined);
    }
  }

  /** Aborts in-flight requests. Queued requests then acquire a slot and fail. */
  close(): void {
    this.#isClosed = true;
    this.#plain.destroy();
    this.#secure.destroy();
  }

  async #send(baseUrl: string, call: PeerCall): Promise<PeerReply> {
    if (this.#isClosed) throw new Error("the connections to the peer are closed");
    try {
      const agent = isSecureUrl(parseUrl(baseUrl)) ? this.#secure : this.#plain;
      return await callPeer(baseUrl, call, agent);
    } catch (error) {
      if (!(error instanceof StaleConnectionError) || this.#isClosed) throw error;
      // The peer closed the connection just as we reused it. Other pooled connections may be closed too, so
      // retry on a new one.
      return callPeer(baseUrl, call);
    }
  }
}

/** Limits the requests in flight. */
class Slots {
  readonly #clock: Clock;
  readonly #max: number;
  readonly #waiters = new FifoQueue<Waiter>();
  #inFlight = 0;

  constructor(clock: Clock, max: number) {
    this.#clock = clock;
    this.#max = max;
  }

  async acquire(timeoutMs: number): Promise<void> {
    if (this.#inFlight >= Math.min(IN_FLIGHT_INITIAL, this.#max)) return this.#wait(timeoutMs);
    this.#inFlight++;
  }

  #wait(timeoutMs: number): Promise<void> {
    if (this.#waiters.size >= QUEUED_MAX) throw new Error("too many requests queued for the peer");
    return new Promise((resolve, reject) => {
      const settle = (error?: Error): void => {
        timer.cancel();
        this.#waiters.delete(waiter);
        if (error === undefined) resolve();
        else reject(error);
      };
      const timer = this.#clock.setTimer(timeoutMs, () => {
        settle(new Error(`no connection to the peer became free within ${timeoutMs} ms`));
      });
      const waiter: Waiter = { queueIndex: 0, settle };
      this.#waiters.push(waiter);
    });
  }

  /** Starts the oldest queued requests. */
  release(hasResponded: boolean): void {
    const limit = Math.min(this.#inFlight + Number(hasResponded), this.#max);
    for (this.#inFlight--; this.#inFlight < limit && this.#waiters.size > 0; this.#inFlight++) {
      this.#waiters.shift()!.settle();
    }
  }
}
