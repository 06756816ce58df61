/**
 * One remote member. All traffic takes one route, which is replaced only when another has accepted a stream, because a
 * member keeps listening at its old URL from `member update` until its restart.
 */
import type { ServerResponse } from "node:http";
import type { PeerLink } from "@kvorum/proto";
import type { Clock, Log, Random, Timer } from "../../base/env/env.ts";
import type { PeerRequests } from "../interfaces.ts";
import { formatId } from "../../store/membership/member.ts";
import type { Message } from "../../consensus/raft/messages.ts";
import { MessageLanes } from "./message-lanes.ts";
import { type LinkFailure, type LinkSettings } from "./outgoing-stream.ts";
import { PeerConnections } from "./peer-connections.ts";
import { createPeerRequests, type RequestRoute } from "./peer-requests.ts";
import { LINK_HEARTBEAT_INTERVAL_MS } from "./protocol.ts";
import { Traffic } from "./traffic.ts";

export interface PeerOptions extends LinkSettings {
  readonly hasMoved: () => boolean;
  /** The last argument of `onReached` before this member was restarted. */
  readonly reachedUrl: string | undefined;
  /** Called, possibly repeatedly, with an assigned URL at which the peer has accepted a stream. */
  readonly onReached: (url: string) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Called when messages to this peer were dropped. */
  readonly onUnreachable: () => void;
  readonly onDialFailed: () => void;
  readonly onRemoved: () => void;
  /** Called with the peer's cluster id if the peer belongs to a different cluster. */
  readonly onClusterMismatch: (clusterId: bigint) => void;
  /** Called when the peer accepts our stream. */
  readonly onUp: () => void;
  /** Called when a route over TLS replaces one in plaintext. */
  readonly onSecured: () => void;
}

/** The Raft streams and the connection pool for one URL. */
interface Route extends RequestRoute {
  readonly lanes: MessageLanes;
}

const NO_URL: LinkFailure = { error: "peer has no URL", errorKind: "network" };

export class Peer {
  readonly id: bigint;
  readonly traffic: Traffic = new Traffic();
  readonly requests: PeerRequests;
  readonly #options: PeerOptions;
  #known: PeerUrls;
  /** The last URL at which the peer accepted a stream. */
  #reachedUrl: string | undefined;
  /** The route in use, followed by the candidates to replace it. All are dialed at once, because any may drop packets. */
  #routes: readonly Route[] = [];
  readonly #draining = new Map<Route, Timer>();
  #isDown = false;
  #unreachableReported = false;

  constructor(id: bigint, urls: readonly string[], options: PeerOptions) {
    this.id = id;
    this.#options = options;
    this.#known = { listed: urls, planned: [], announced: [], advertised: [] };
    this.#reachedUrl = options.reachedUrl;
    this.requests = createPeerRequests({
      ...options,
      to: id,
      timeoutMs: options.requestTimeoutMs,
      getRoutes: () => this.#routes,
      getCalls: () => this.#lanes?.control.calls,
    });
    this.#updateRoutes();
  }

  get roundTripMs(): number | undefined {
    return this.#lanes?.control.roundTripMs;
  }

  get queuedBytes(): number {
    return this.#lanes?.queuedBytes ?? 0;
  }

  /** Why messages do not reach the peer; undefined if they do. */
  get sendFailure(): LinkFailure | undefined {
    const lanes = this.#lanes;
    if (lanes?.control.isConnected === true) return lanes.failure;
    // The operator has to repair the URL at which the peer should be, not its former one.
    return this.#findFailure([...getAssignedUrls(this.#known), ...this.#known.announced]) ?? NO_URL;
  }

  /** Empty unless the peer is connected at a URL that the member list lacks. */
  get urlMismatch(): Pick<PeerLink, "unlistedURL" | "listedURLError"> {
    const { url } = this;
    const { listed } = this.#known;
    if (url === undefined || !this.isConnected || listed.includes(url)) return {};
    const error = this.#findFailure(listed)?.error;
    return { unlistedURL: url, ...(error !== undefined && { listedURLError: error }) };
  }

  get isConnected(): boolean {
    return this.#lanes?.control.isConnected === true;
  }

  get hasDialFailed(): boolean {
    return this.#lanes?.control.hasDialFailed === true;
  }

  /** The URL in use, or undefined if the peer has none. */
  get url(): string | undefined {
    return this.#routes[0]?.url;
  }

  /** Returns where to call back a peer whose request for a stream has `advertised` these URLs. */
  getCallbackUrls(advertised: readonly string[], hasMoved: boolean): string[] {
    const claimed =
      hasMoved || this.hasDialFailed ? withoutDowngrades(advertised, this.#known) : [];
    return [...new Set([...this.#routes.map(({ url }) => url), ...claimed])];
  }

  acceptCallback(token: string, response: ServerResponse): boolean {
    return this.#routes.some(({ lanes }) => lanes.acceptCallback(token, response));
  }

  reconnect(): void {
    for (const { lanes } of this.#routes) lanes.control.reconnect();
  }

  setUrls(changes: Partial<PeerUrls>): void {
    this.#known = { ...this.#known, ...changes };
    this.#updateRoutes();
  }

  /** Returns the messages that were dropped. */
  send(messages: readonly Message[]): readonly Message[] {
    const unsent = this.#lanes?.send(messages) ?? messages;
    const sent = unsent.length === 0;
    this.traffic.sent += messages.length - unsent.length;
    this.traffic.unsent += unsent.length;
    // Report an outage to Raft once, not for every dropped message.
    if (!sent && !this.#unreachableReported) this.#options.onUnreachable();
    this.#unreachableReported = !sent;
    return unsent;
  }

  close(): void {
    for (const route of [...this.#routes, ...this.#draining.keys()]) this.#closeRoute(route);
    this.#routes = [];
  }

  get #lanes(): MessageLanes | undefined {
    return this.#routes[0]?.lanes;
  }

  #findFailure(urls: readonly string[]): LinkFailure | undefined {
    const failures = this.#routes.flatMap(({ url, lanes }) =>
      urls.includes(url) ? (lanes.failure ?? []) : [],
    );
    // A rejection says more than an address that the peer has left.
    return failures.find(({ errorKind }) => errorKind !== "network") ?? failures[0];
  }

  #chooseUrls(): string[] {
    const known = this.#known;
    const assigned = getAssignedUrls(known);
    const current = this.#reachedUrl ?? assigned[0];
    if (current === undefined) return [];
    if (!this.#isDown) return assigned.includes(current) ? [current] : [current, ...assigned];
    // A peer that reaches this member may know better than the member list, or than this copy of the list.
    const claimed = [...known.announced, ...(this.hasDialFailed ? known.advertised : [])];
    return [current, ...assigned, ...withoutDowngrades(claimed, known)];
  }

  #updateRoutes(): void {
    const previous = this.#routes;
    this.#routes = [...new Set(this.#chooseUrls())].map(
      (url) => previous.find((route) => route.url === url) ?? this.#openRoute(url),
    );
    for (const route of previous) if (!this.#routes.includes(route)) this.#retire(route);
    const url = this.#reachedUrl;
    if (url !== undefined && getAssignedUrls(this.#known).includes(url)) {
      this.#options.onReached(url);
    }
  }

  #openRoute(url: string): Route {
    const options = this.#options;
    const isInUse = (): boolean => this.#lanes === lanes;
    const ifInUse =
      <Args extends unknown[]>(callback: (...args: Args) => void) =>
      (...args: Args): void => {
        if (isInUse()) callback(...args);
      };
    const lanes: MessageLanes = new MessageLanes(url, {
      ...options,
      peerId: this.id,
      traffic: this.traffic,
      isSpare: () => !isInUse() && this.isConnected,
      onUp: () => this.#onUp(url),
      onDown: ifInUse((reason) => this.#onDown(reason)),
      onConfirmed: ifInUse(() => this.#onConfirmed()),
      onDialFailed: ifInUse(() => {
        this.#updateRoutes();
        options.onDialFailed();
      }),
      onClusterMismatch: (clusterId) => {
        const isExpected = getAssignedUrls(this.#known).includes(url);
        if (isExpected && !this.isConnected) options.onClusterMismatch(clusterId);
      },
    });
    return {
      url,
      lanes,
      connections: new PeerConnections(options.clock, options.dialer.pooledMax),
    };
  }

  #onUp(url: string): void {
    const { log, onUp, onSecured } = this.#options;
    const isSecured = usesTls(url) && !usesTls(this.url ?? url);
    this.#reachedUrl = url;
    this.#isDown = false;
    this.#updateRoutes();
    log.info("connected to peer", { "remote-peer-id": formatId(this.id), "remote-peer-url": url });
    onUp();
    if (isSecured) onSecured();
  }

  #onDown(reason: string): void {
    this.#options.log.warn("lost connection to peer", {
      "remote-peer-id": formatId(this.id),
      reason,
    });
    this.#isDown = true;
    this.#updateRoutes();
  }

  /**
   * The peer runs at the URL in use, so any other that it has advertised comes from outdated flags, or from a copy of the
   * peer, which must not take its place during a restart.
   */
  #onConfirmed(): void {
    if (this.#known.advertised.length > 0) this.setUrls({ advertised: [] });
  }

  /** A working route gets the time to deliver what is in flight, because a lost proposal fails a client's write. */
  #retire(route: Route): void {
    if (route.lanes.failure !== undefined) return this.#closeRoute(route);
    route.lanes.drain();
    const drainMs = LINK_HEARTBEAT_INTERVAL_MS + this.traffic.recoveryMs;
    this.#draining.set(
      route,
      this.#options.clock.setTimer(drainMs, () => this.#closeRoute(route)),
    );
  }

  #closeRoute(route: Route): void {
    this.#draining.get(route)?.cancel();
    this.#draining.delete(route);
    route.lanes.close();
    route.connections.close();
  }
}

/** Where a peer may be found. */
interface PeerUrls {
  /** From the member list. */
  readonly listed: readonly string[];
  /** The URLs that the peer is moving to, as an operator has recorded them on this host. */
  readonly planned: readonly string[];
  /** The URLs that the connected peer says it has moved to. */
  readonly announced: readonly string[];
  /** The URLs in the connected peer's flags, which may be outdated. */
  readonly advertised: readonly string[];
}

/** Takes text, because a member of 0.7.0 accepts an update to URLs that cannot be parsed. */
function usesTls(url: string): boolean {
  return /^(?:https|unixs):/i.test(url);
}

/** Returns the URLs that an operator has given the peer. Any other is used only until one of these works. */
function getAssignedUrls({ listed, planned }: PeerUrls): string[] {
  return [...new Set([...listed, ...planned])];
}

/** Filters the URLs that a peer claims to have. Only an operator can turn off TLS. */
function withoutDowngrades(claimed: readonly string[], known: PeerUrls): string[] {
  const isTlsRequired = known.listed.some(usesTls);
  const assigned = getAssignedUrls(known);
  return claimed.filter((url) => !isTlsRequired || usesTls(url) || assigned.includes(url));
}
