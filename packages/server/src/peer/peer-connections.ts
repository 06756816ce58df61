/**
 * A connection pool for small requests to one peer. Connections are kept alive, because opening one per
 * request would cost more than the request itself and exhaust the ports on both hosts.
 */
import { Agent, type AgentOptions } from "node:http";
import { Agent as SecureAgent } from "node:https";
import type { Clock } from "../env/env.ts";
import { type QueueItem, FifoQueue } from "../lib/fifo-queue.ts";
import { isSecureUrl, parseUrl } from "../lib/member-url.ts";
import { callPeer, type PeerCall, type PeerReply, StaleConnectionError } from "./peer-client.ts";
import { IDLE_CONNECTION_MS } from "./protocol.ts";

/** Maximum number of in-flight requests. Additional requests are queued. */
const IN_FLIGHT_MAX = 64;
/** Maximum number of queued requests. Additional requests are rejected. */
const QUEUED_MAX = 10_000;

const AGENT_OPTIONS: AgentOptions = {
  keepAlive: true,
  maxFreeSockets: IN_FLIGHT_MAX,
  timeout: IDLE_CONNECTION_MS,
};

interface Waiter extends QueueItem {
  /** Called without an error when a slot becomes free, or with an error on timeout. */
  readonly settle: (error?: Error) => void;
}

export class PeerConnections {
  readonly #clock: Clock;
  readonly #plain = new Agent(AGENT_OPTIONS);
  /** TLS sessions are not cached, because a resumed session would keep its old certificate. */
  readonly #secure = new SecureAgent({ ...AGENT_OPTIONS, maxCachedSessions: 0 });
  readonly #waiters = new FifoQueue<Waiter>();
  #inFlight = 0;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Sends one request, like `callPeer`. `timeoutMs` applies separately to the wait for a free slot and to the
   * wait for the response. The peer may receive the request twice, so it must be idempotent.
   */
  async call(baseUrl: string, call: PeerCall): Promise<PeerReply> {
    await this.#acquireSlot(call.timeoutMs);
    try {
      return await this.#send(baseUrl, call);
    } finally {
      this.#releaseSlot();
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

  async #acquireSlot(timeoutMs: number): Promise<void> {
    if (this.#inFlight === IN_FLIGHT_MAX) return this.#wait(timeoutMs);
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

  /** Passes the slot to the oldest queued request. */
  #releaseSlot(): void {
    const next = this.#waiters.shift();
    if (next === undefined) this.#inFlight--;
    else next.settle();
  }
}
