/**
 * Forwards TCP connections to members, so that clients need only one address regardless of which members are
 * up. TLS passes through unchanged.
 */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { ServiceAddress } from "@kvorum/client";
import { isUnspecifiedHost } from "@kvorum/proto";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import type { Clock, Log } from "../../base/env/env.ts";
import { TCP_KEEP_ALIVE } from "../../base/lib/keep-alive.ts";
import { LISTEN_BACKLOG } from "../../base/lib/listen-backlog.ts";
import { joinHostPort } from "../../base/lib/member-url.ts";

const DIAL_TIMEOUT_MS = 5_000;
/** Options for both sides. Keep-alive detects a dead peer, which would otherwise leave the other connection open. */
const SOCKET_OPTIONS = { allowHalfOpen: true, noDelay: true, ...TCP_KEEP_ALIVE };

export interface TcpProxyOptions {
  readonly endpoints: readonly ServiceAddress[];
  readonly retryDelayMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

export class TcpProxy {
  readonly #options: TcpProxyOptions;
  readonly #unreachable = new Set<ServiceAddress>();
  readonly #server: Server;
  readonly #clients = new Set<Socket>();
  #isStopped = false;
  #cursor = 0;

  constructor(options: TcpProxyOptions) {
    this.#options = options;
    this.#server = createServer(SOCKET_OPTIONS, (client) => {
      this.#clients.add(client);
      client.on("error", () => client.destroy());
      client.once("close", () => this.#clients.delete(client));
      void this.#serve(client);
    });
  }

  /** Resolves with the bound port. Rejects with the system error. */
  async listen({ host, port }: ServiceAddress): Promise<number> {
    // Without a host, Node accepts IPv4 and IPv6, as Go does on a wildcard address.
    this.#server.listen({
      host: isUnspecifiedHost(host) ? undefined : host,
      port,
      backlog: LISTEN_BACKLOG,
    });
    await once(this.#server, "listening");
    this.#scheduleRetry();
    return (this.#server.address() as { port: number }).port;
  }

  /** Stops listening and closes every connection. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    const closed = once(this.#server, "close");
    this.#server.close();
    for (const client of this.#clients) client.destroy();
    await closed;
  }

  /** Tries the endpoints in round-robin order, and closes the client's connection if none is reachable. */
  async #serve(client: Socket): Promise<void> {
    for (;;) {
      const endpoint = this.#nextEndpoint();
      if (endpoint === undefined || client.destroyed) return void client.destroy();
      try {
        return splice(client, await dial(endpoint));
      } catch (error) {
        this.#unreachable.add(endpoint);
        const { retryDelayMs, log } = this.#options;
        log.warn("deactivated endpoint", { address: formatAddress(endpoint), retryDelayMs, error });
      }
    }
  }

  /** Returns undefined when no endpoint is reachable. */
  #nextEndpoint(): ServiceAddress | undefined {
    const { endpoints } = this.#options;
    for (let tried = 0; tried < endpoints.length; tried++) {
      const endpoint = endpoints[this.#cursor % endpoints.length]!;
      this.#cursor++;
      if (!this.#unreachable.has(endpoint)) return endpoint;
    }
    return undefined;
  }

  #scheduleRetry(): void {
    const { clock, retryDelayMs } = this.#options;
    clock.setTimer(retryDelayMs, () => {
      if (!this.#isStopped) void this.#retry().then(() => this.#scheduleRetry());
    });
  }

  async #retry(): Promise<void> {
    const { log } = this.#options;
    await Promise.all(
      [...this.#unreachable].map(async (endpoint) => {
        try {
          (await dial(endpoint)).destroy();
        } catch {
          return; // Logged when the endpoint was excluded.
        }
        this.#unreachable.delete(endpoint);
        log.info("activated", { address: formatAddress(endpoint) });
      }),
    );
  }
}

export function formatAddress({ host, port }: ServiceAddress): string {
  return joinHostPort(host, port);
}

/** Rejects if the endpoint is unreachable. The timeout is needed because a host that is down may never respond. */
async function dial({ host, port }: ServiceAddress): Promise<Socket> {
  const socket = connect({ host, port, ...SOCKET_OPTIONS, ...TCP_OPTIONS });
  socket.setTimeout(DIAL_TIMEOUT_MS, () => socket.destroy(new Error("dial timed out")));
  try {
    await once(socket, "connect");
    socket.setTimeout(0);
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Pipes both directions, allowing half-close. If either socket fails, the other is destroyed. */
export function splice(client: Duplex, member: Duplex): void {
  member.on("error", () => member.destroy());
  member.once("close", () => {
    // After a clean end in both directions, the client closes by itself once it has received the rest.
    if (!member.readableEnded || !member.writableFinished) client.destroy();
  });
  client.once("close", () => member.destroy());
  if (client.destroyed) member.destroy();
  client.pipe(member);
  member.pipe(client);
}
