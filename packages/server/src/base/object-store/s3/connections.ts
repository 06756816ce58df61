/** The pooled connections to a bucket's hosts, direct or through a proxy. */
import { Agent as HttpAgent, type ClientRequest, request } from "node:http";
import { Agent as HttpsAgent, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import { type ConnectionOptions, createSecureContext, type SecureContext } from "node:tls";
import { callbackify } from "node:util";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { connectTls } from "@kvorum/proto/tls";
import type { Clock } from "../../env/env.ts";
import { joinHostPort } from "../../lib/member-url.ts";
import { type ChooseProxy, type HttpProxy, proxyFailure } from "./proxy-settings.ts";
import { networkFailure, timeoutFailure } from "./s3-failure.ts";

/** Idle connections close before the servers' own timeouts, and before a NAT forgets them. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 15_000, ...TCP_OPTIONS };
/** Shorter than a request's own timeout, so that the error names the proxy. */
const TUNNEL_TIMEOUT_MS = 9_000;

type OnConnection = (error: Error | null, socket: Duplex) => void;

export interface Route {
  /** Overrides the URL's host, port and path if the request goes to a proxy. */
  readonly options: RequestOptions;
  readonly proxy: HttpProxy | undefined;
}

/** Lets its owner supply the TLS settings and the underlying socket of each connection. */
class TlsAgent extends HttpsAgent {
  readonly #prepare: (options: RequestOptions) => Promise<object>;

  constructor(prepare: (options: RequestOptions) => Promise<object>) {
    super(AGENT_OPTIONS);
    this.#prepare = prepare;
  }

  override createConnection(options: RequestOptions, done: OnConnection): undefined {
    const connect = async (): Promise<Duplex> =>
      connectTls({ ...(options as ConnectionOptions), ...(await this.#prepare(options)) });
    callbackify(connect)(done);
  }
}

export class Connections {
  /** Also serves the credential providers' requests. */
  readonly https: HttpsAgent = new TlsAgent((options) => this.#prepare(options));
  readonly #http = new HttpAgent(AGENT_OPTIONS);
  readonly #toTlsProxy = new TlsAgent(() => Promise.resolve(this.#tlsOptions()));
  readonly #pendingTunnels = new Set<ClientRequest>();
  readonly #clock: Clock;
  #chooseProxy: ChooseProxy = () => undefined;
  #ca: Buffer | undefined;
  /** It has no CAs, because OpenSSL would block the event loop to parse a bundle that `connectTls` does not need. */
  #secureContext: SecureContext | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Without `ca`, the host's CAs are trusted. A change of `ca` closes the connections that were verified before. */
  configure(ca: Buffer | undefined, chooseProxy: ChooseProxy): void {
    const isSame = ca === undefined ? this.#ca === undefined : this.#ca?.equals(ca) === true;
    if (!isSame) for (const agent of [this.https, this.#toTlsProxy]) agent.destroy();
    this.#ca = ca;
    this.#chooseProxy = chooseProxy;
  }

  /** HTTPS is tunneled. Plain HTTP is forwarded, because proxies commonly allow tunnels only to port 443. */
  route(url: URL, headers: Readonly<Record<string, string>>): Route {
    if (url.protocol === "https:") {
      return { options: { agent: this.https, headers }, proxy: undefined };
    }
    const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
    const proxy = this.#chooseProxy("http", host, Number(url.port || 80));
    if (proxy === undefined) return { options: { agent: this.#http, headers }, proxy };
    return { options: this.#viaProxy(proxy, url.href, { ...headers, host: url.host }), proxy };
  }

  close(): void {
    for (const tunnel of this.#pendingTunnels) tunnel.destroy();
    for (const agent of [this.https, this.#http, this.#toTlsProxy]) agent.destroy();
  }

  #tlsOptions(): ConnectionOptions {
    this.#secureContext ??= createSecureContext({ ca: [] });
    return { secureContext: this.#secureContext, ca: this.#ca };
  }

  async #prepare(options: RequestOptions): Promise<object> {
    const [host, port] = [options.host ?? "", Number(options.port)];
    const proxy = this.#chooseProxy("https", host, port);
    if (proxy === undefined) return this.#tlsOptions();
    const authority = joinHostPort(host, port);
    return { socket: await this.#openTunnel(proxy, authority), ...this.#tlsOptions() };
  }

  #viaProxy(proxy: HttpProxy, path: string, headers: Record<string, string>): RequestOptions {
    const { host, port, isTls, authorization } = proxy;
    return {
      protocol: isTls ? "https:" : "http:",
      agent: isTls ? this.#toTlsProxy : this.#http,
      hostname: host,
      port,
      path,
      headers: { ...headers, ...(authorization && { "proxy-authorization": authorization }) },
    };
  }

  #openTunnel(proxy: HttpProxy, authority: string): Promise<Duplex> {
    const options = this.#viaProxy(proxy, authority, { host: authority });
    const tunnel = request({ ...options, method: "CONNECT" });
    const timer = this.#clock.setTimer(TUNNEL_TIMEOUT_MS, () =>
      tunnel.destroy(timeoutFailure(proxy.name, TUNNEL_TIMEOUT_MS)),
    );
    this.#pendingTunnels.add(tunnel);
    return new Promise<Duplex>((resolve, reject) => {
      tunnel.on("error", (error) => reject(networkFailure(error, proxy.name)));
      tunnel.on("connect", ({ statusCode = 0 }, socket) => {
        if (statusCode >= 200 && statusCode < 300) return resolve(socket);
        socket.destroy();
        reject(proxyFailure(proxy, statusCode, authority));
      });
      tunnel.end();
    }).finally(() => {
      timer.cancel();
      this.#pendingTunnels.delete(tunnel);
    });
  }
}
