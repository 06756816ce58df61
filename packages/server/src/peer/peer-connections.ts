/**
 * A connection pool for small requests to one peer. Connections are kept alive, because opening one per
 * request would cost more than the request itself and exhaust the ports on both hosts.
 */
import { Agent, type AgentOptions } from "node:http";
import { Agent as SecureAgent } from "node:https";
import type { Clock } from "../env/env.ts";
import { type InLine, Line } from "../lib/line.ts";
import { isSecureUrl, parseUrl } from "../lib/member-url.ts";
import { callPeer, type PeerCall, type PeerReply, StaleConnectionError } from "./peer-client.ts";
import { IDLE_CONNECTION_MS } from "./protocol.ts";

/** Maximum number of in-flight requests. Additional requests are queued. */
const UNDER_WAY_MAX = 32;
/** Maximum number of queued requests. Additional requests are rejected. */
const WAITING_MAX = 10_000;

const KEPT: AgentOptions = {
  keepAlive: true,
  maxFreeSockets: UNDER_WAY_MAX,
  timeout: IDLE_CONNECTION_MS,
};

interface Waiting extends InLine {
  /** Called without an error when a slot becomes free, or with an error on timeout. */
  readonly settle: (error?: Error) => void;
}

export class PeerConnections {
  readonly #clock: Clock;
  readonly #plain = new Agent(KEPT);
  /** TLS sessions are not cached, because a resumed session would keep its old certificate. */
  readonly #secure = new SecureAgent({ ...KEPT, maxCachedSessions: 0 });
  readonly #waiting = new Line<Waiting>();
  #underWay = 0;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Sends one request, like `callPeer`. `timeoutMs` applies separately to the wait for a free slot and to the
   * wait for the response. The peer may receive the request twice, so it must be idempotent.
   */
  async call(baseUrl: string, call: PeerCall): Promise<PeerReply> {
    await this.#turn(call.timeoutMs);
    try {
      return await this.#send(baseUrl, call);
    } finally {
      this.#endTurn();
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

  async #turn(timeoutMs: number): Promise<void> {
    if (this.#underWay === UNDER_WAY_MAX) return this.#wait(timeoutMs);
    this.#underWay++;
  }

  #wait(timeoutMs: number): Promise<void> {
    if (this.#waiting.size >= WAITING_MAX) throw new Error("too many requests queued for the peer");
    return new Promise((resolve, reject) => {
      const settle = (error?: Error): void => {
        timer.cancel();
        this.#waiting.delete(waiting);
        if (error === undefined) resolve();
        else reject(error);
      };
      const timer = this.#clock.setTimer(timeoutMs, () => {
        settle(new Error(`no connection to the peer became free within ${timeoutMs} ms`));
      });
      const waiting: Waiting = { place: 0, settle };
      this.#waiting.push(waiting);
    });
  }

  /** Passes the slot to the oldest queued request. */
  #endTurn(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#underWay--;
    else next.settle();
  }
}
