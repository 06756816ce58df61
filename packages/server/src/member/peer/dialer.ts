/** Opens HTTP requests to members, in plaintext or over TLS depending on the URL scheme. */
import { type ClientRequest, request as httpRequest, type RequestOptions } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { connectTls } from "@kvorum/proto/tls";
import { isSecureUrl, isSocketUrl, parseUrl } from "../../base/lib/member-url.ts";
import type { DialOptions } from "../../transport/rpc/dial-options.ts";
import { POOLED_CONNECTIONS_MAX } from "./protocol.ts";

/** Returns Node's TLS options. Called for each connection, so that renewed certificates take effect. */
export type SecureOptions = () => DialOptions;

/**
 * The agent for a `Dialer`'s requests over TLS. Their TLS options travel in a field of their own, because Node.js does
 * not pool the connection of a request that has a `checkServerIdentity`.
 */
export class SecureAgent extends Agent {
  override createConnection(options: RequestOptions & { secure?: DialOptions }): TLSSocket {
    const { secure, ...address } = options;
    const socket = connectTls({ ...secure, ...(address as ConnectionOptions) });
    return socket.prependOnceListener("secureConnect", () => secure?.onHandshake?.(socket));
  }
}

export class Dialer {
  /** How many pooled connections to one peer the process has descriptors for. */
  readonly pooledMax: number;
  readonly #secureOptions: SecureOptions;
  readonly #localAddress: string | undefined;

  /** `localAddress` is the source address of outgoing connections. By default the OS chooses it. */
  constructor(
    secureOptions: SecureOptions = () => ({}),
    localAddress?: string,
    pooledMax: number = POOLED_CONNECTIONS_MAX,
  ) {
    this.pooledMax = pooledMax;
    this.#secureOptions = secureOptions;
    this.#localAddress = localAddress;
  }

  /** `url` is a peer URL; it may also name a unix socket. With TLS, an agent in `options` must be a `SecureAgent`. */
  request(url: string, path: string, options: RequestOptions): ClientRequest {
    const parsed = parseUrl(url);
    const { hostname: host, port, socketPath } = parsed;
    const tcp = { host, port, localAddress: this.#localAddress };
    const requestOptions = {
      ...(isSocketUrl(parsed) ? { socketPath } : { ...tcp, ...TCP_OPTIONS }),
      path,
      ...options,
    };
    if (!isSecureUrl(parsed)) return httpRequest(requestOptions);
    const secure = this.#secureOptions();
    // The context is part of the pool's key, so no connection is reused after the certificates have changed.
    const tls = { secure, secureContext: secure.secureContext };
    return httpsRequest({ ...requestOptions, ...tls, agent: options.agent || new SecureAgent() });
  }
}
