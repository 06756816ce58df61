/** One attempt to connect to an endpoint: DNS, TCP, a proxy's tunnel, TLS and the HTTP/2 preface. */
import { once } from "node:events";
import { connect, isIP, type NetConnectOpts, type Socket } from "node:net";
import { lookUp } from "@kvorum/proto/net";
import { connectTls } from "@kvorum/proto/tls";
import { type Endpoint, parseAddress } from "../net/endpoint.ts";
import { proxyFor } from "../net/proxy.ts";
import { requestTunnel } from "../net/request-tunnel.ts";
import { type EarlyResponse, queryEarly } from "./early-query.ts";
import { GrpcSession } from "./grpc-js-adapter.ts";
import type { DialOptions, Rotation } from "./options.ts";

export { Metadata } from "./grpc-js-adapter.ts";

/** The head start of each address over the next one (RFC 8305). */
const ADDRESS_DELAY_MS = 250;

export interface Dialed {
  readonly session: Omit<GrpcSession, "http2" | "ready">;
  readonly socket: Pick<Socket, "bytesRead" | "remoteAddress">;
  /** The duration of the TLS and HTTP/2 handshakes, which take at least one round trip. */
  readonly handshakeMs: number;
  readonly earlyResponse: EarlyResponse | undefined;
}

export class Dialer {
  readonly #endpoint: Endpoint;
  readonly #options: DialOptions;
  readonly #owner: object;
  /** Destroying a TCP socket also ends every layer above it. */
  readonly #sockets = new Set<Socket>();
  #onEnd: ((dialed: Dialed | undefined) => void) | undefined;
  #addresses: NetConnectOpts[] = [];
  #host = "localhost";
  #openTunnel: ((socket: Socket) => Promise<unknown>) | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** The certificate store records under `owner` which certificates were used. */
  constructor(endpoint: Endpoint, options: DialOptions, owner: object) {
    this.#endpoint = endpoint;
    this.#options = options;
    this.#owner = owner;
  }

  /** Calls `onEnd` with the first session that is ready, or with undefined if every address has failed. */
  start(onEnd: (dialed: Dialed | undefined) => void): void {
    this.#onEnd = onEnd;
    this.#resolve()
      .then(() => this.#tryNextAddress())
      .catch(() => this.#end(undefined));
  }

  /** Stops at any step, without calling `onEnd`. */
  cancel(): void {
    this.#onEnd = undefined;
    clearTimeout(this.#timer);
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }

  #end(dialed: Dialed | undefined): void {
    const onEnd = this.#onEnd;
    this.cancel();
    onEnd?.(dialed);
  }

  async #resolve(): Promise<void> {
    const { certificates, rotation } = this.#options;
    if (this.#endpoint.isSecure) await certificates?.load();
    const address = parseAddress(this.#endpoint);
    if (address === undefined || this.#onEnd === undefined) return;
    if ("path" in address) return void this.#addresses.push(address);
    this.#host = address.host;
    const proxy = proxyFor(address.host, address.port);
    if (proxy) this.#openTunnel = (to) => requestTunnel(to, proxy, address.host, address.port);
    const { port } = proxy ?? address;
    const host = this.#options.ip ?? (proxy ?? address).host;
    const found = isIP(host) ? [{ address: host }] : await lookUp(host);
    const ips = found.map((record) => record.address);
    const ordered = rotation && !proxy ? rotate(ips, rotation) : ips;
    this.#addresses = ordered.map((ip) => ({ host: ip, port, noDelay: true }));
  }

  /** An earlier address stays in the race, because its link may be slow. */
  #tryNextAddress(): void {
    if (this.#onEnd === undefined) return;
    clearTimeout(this.#timer);
    const address = this.#addresses.shift();
    if (address === undefined) return this.#sockets.size === 0 ? this.#end(undefined) : undefined;
    const socket = connect(address).unref();
    this.#sockets.add(socket);
    socket.on("error", () => undefined);
    socket.once("close", () => this.#sockets.delete(socket) && this.#tryNextAddress());
    socket.once("connect", () => {
      this.#handshake(socket).then(
        (dialed) => !socket.destroyed && this.#sockets.delete(socket) && this.#end(dialed),
        () => socket.destroy(),
      );
    });
    if (this.#addresses.length === 0) return;
    this.#timer = setTimeout(() => this.#tryNextAddress(), ADDRESS_DELAY_MS).unref();
  }

  async #handshake(socket: Socket): Promise<Dialed> {
    if (await this.#openTunnel?.(socket)) throw new Error("the proxy has refused the tunnel");
    const startedAt = performance.now();
    const { isSecure, target } = this.#endpoint;
    const name = isSecure ? (this.#options.tls?.serverName ?? this.#endpoint.serverName) : "";
    const secured = isSecure ? await this.#startTls(socket, name || this.#host) : socket;
    if (secured.destroyed) throw new Error("the socket is closed");
    const authority = name || (/^dns:(.*)/.exec(target)?.[1] ?? this.#host);
    const session = new GrpcSession(secured, authority, this.#options);
    const expectsWrites = this.#options.expectsWrites?.() === true;
    const earlyResponse = expectsWrites ? queryEarly(session.http2, authority) : undefined;
    await session.ready;
    return { session, socket, handshakeMs: performance.now() - startedAt, earlyResponse };
  }

  async #startTls(socket: Socket, host: string): Promise<Socket> {
    const { ca, cert, key } = this.#options.certificates?.use(this.#owner) ?? {};
    const secured = connectTls({
      socket,
      host,
      ca,
      cert,
      key,
      ALPNProtocols: ["h2"],
      rejectUnauthorized: this.#options.tls?.insecureSkipVerify !== true,
    });
    secured.on("error", () => undefined);
    await once(secured, "secureConnect");
    // Deno keeps an empty name, and its HTTP/2 session then fails on the origin "https://:2379".
    (secured as { servername?: string | false | null }).servername ||= false;
    return secured;
  }
}

/** Sorts first, because a DNS server that rotates its records could cancel out the offset. */
function rotate(ips: readonly string[], { offset, failed, onResolved }: Rotation): string[] {
  onResolved(ips);
  const others = ips.filter((ip) => ip !== failed).toSorted();
  const last = ips.filter((ip) => ip === failed);
  return [...others.splice(offset % Math.max(1, others.length)), ...others, ...last];
}
