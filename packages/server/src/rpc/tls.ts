/** Performs the TLS handshakes of accepted connections. */
import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { createServer, type Server, type TlsOptions, type TLSSocket } from "node:tls";
import type { Clock } from "../env/env.ts";
import { toError } from "../lib/error-code.ts";
import { clientAddress, clientHost } from "./client-address.ts";
import { ClientCertificates } from "./client-certificates.ts";
import { HANDSHAKE_RECORD, isHelloWhole } from "./client-hello.ts";
import { HELLO_BYTES_MAX, PENDING_CONNECTIONS_MAX, PREFACE_TIMEOUT_MS } from "./http2/limits.ts";
import type { OnRejection } from "./rejections.ts";

/** A client that failed its handshake or was rejected. */
export interface Rejection {
  /** This socket is closed, or about to be. */
  readonly socket: TLSSocket;
  /** `host:port`, or `unknown`. */
  readonly address: string;
  readonly reason: Error;
}

/** A client that has completed its handshake. Its certificate is valid, if one was required. */
export interface SecureClient {
  /** Linked to the issuer certificates that the client sent. */
  readonly certificate: X509Certificate | undefined;
  /** The client's IP address; undefined for a unix socket. */
  readonly host: string | undefined;
}

/** The TLS settings of a port, provided by the owner of its certificate. */
export interface SecurePort {
  readonly clock: Pick<Clock, "defer">;
  /**
   * Returns Node's options for the next handshake: certificate, key and client verification. A new object
   * means that the certificate was renewed; it must not change whether clients are verified.
   */
  readonly options: () => TlsOptions;
  /**
   * Performs additional checks on a client with a valid certificate. Resolves to the reason for rejecting it,
   * or to undefined to accept it.
   */
  readonly refusal?: ((client: SecureClient) => Promise<Error | undefined>) | undefined;
  readonly onRejected?: (rejection: Rejection) => void;
}

export interface TlsAcceptorOptions {
  readonly port: SecurePort;
  /** ALPN protocols in order of preference. Defaults to HTTP/2 and HTTP/1.1. */
  readonly protocols?: readonly string[] | undefined;
  readonly onSecure: (socket: Socket) => void;
  /** Receives connections that do not start with a TLS handshake. If omitted, they are closed. */
  readonly onPlain?: ((socket: Socket) => void) | undefined;
  readonly onRejection?: OnRejection | undefined;
}

interface ClientPlace {
  readonly host: string | undefined;
  readonly address: string;
}

/** Node's TLS server accepts this option but does not apply it to its context. */
function applyPartialTrust(server: Server, options: TlsOptions): void {
  if (options.allowPartialTrustChain !== true) return;
  const { _sharedCreds: shared } = server as {
    _sharedCreds?: { readonly context: { setAllowPartialTrustChain?(): void } };
  };
  shared?.context.setAllowPartialTrustChain?.();
}

/**
 * Performs TLS handshakes. Drops clients that fail or time out, and drops the oldest handshake when too many
 * are pending.
 *
 * A ClientHello costs the server a signature and the client nothing, since it can be replayed. Only one
 * handshake is therefore started per event-loop iteration, and other clients are served in between.
 */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  readonly #certificates: ClientCertificates | undefined;
  #used: TlsOptions;
  /** Raw sockets whose handshake is not complete, oldest first. */
  readonly #pending = new Set<Socket>();
  /** Sockets whose ClientHello has arrived but whose handshake has not started. */
  readonly #waiting: Socket[] = [];
  readonly #beginNext = (): void => {
    const socket = this.#waiting.shift();
    if (this.#waiting.length > 0) this.#options.port.clock.defer(this.#beginNext);
    if (socket?.destroyed === false) this.#shakeHands(socket);
    else if (socket !== undefined) this.#settled(socket);
  };
  /**
   * Client addresses by raw socket, saved at accept time: a socket that the client has reset loses its
   * address, although a request may still be readable from it.
   */
  readonly #places = new WeakMap<Socket, ClientPlace>();

  constructor(options: TlsAcceptorOptions) {
    this.#options = options;
    this.#used = options.port.options();
    this.#server = createServer({
      ALPNProtocols: [...(options.protocols ?? ["h2", "http/1.1"])],
      handshakeTimeout: PREFACE_TIMEOUT_MS,
      ...this.#used,
    });
    applyPartialTrust(this.#server, this.#used);
    this.#certificates = options.port.refusal && new ClientCertificates(this.#server);
    // Every handshake ends with one of these two events, even if the connection is lost.
    this.#server.on("secureConnection", (socket) => this.#admit(socket));
    this.#server.on("tlsClientError", (error, socket) => this.#reject(socket, error));
  }

  accept(socket: Socket): void {
    if (this.#pending.size >= PENDING_CONNECTIONS_MAX) {
      const oldest = this.#pending.values().next().value!;
      this.#options.onRejection?.("handshakes", clientAddress(oldest));
      this.#settled(oldest);
      oldest.destroy();
    }
    this.#pending.add(socket);
    this.#places.set(socket, { host: clientHost(socket), address: clientAddress(socket) });
    this.#awaitHello(socket);
  }

  #awaitHello(socket: Socket): void {
    const { onPlain } = this.#options;
    const onClose = (): void => this.#settled(socket);
    const onTimeout = (): void => void socket.destroy();
    let said: Buffer = Buffer.alloc(0);
    const onReadable = (): void => {
      const bytes = socket.read() as Buffer | null;
      // Null means that the client has disconnected.
      if (bytes === null) return;
      said = Buffer.concat([said, bytes]);
      if (!isHelloWhole(said)) {
        if (said.length > HELLO_BYTES_MAX) socket.destroy();
        return;
      }
      socket.off("readable", onReadable);
      socket.off("close", onClose);
      socket.setTimeout(0, onTimeout);
      socket.unshift(said);
      if (said[0] === HANDSHAKE_RECORD || onPlain === undefined) return this.#waitForTurn(socket);
      this.#settled(socket);
      onPlain(socket);
    };
    socket.once("close", onClose);
    socket.setTimeout(this.#used.handshakeTimeout ?? PREFACE_TIMEOUT_MS, onTimeout);
    socket.on("readable", onReadable);
  }

  #waitForTurn(socket: Socket): void {
    this.#waiting.push(socket);
    if (this.#waiting.length === 1) this.#options.port.clock.defer(this.#beginNext);
  }

  #shakeHands(socket: Socket): void {
    const options = this.#options.port.options();
    if (options !== this.#used) {
      this.#used = options;
      this.#server.setSecureContext(options);
      applyPartialTrust(this.#server, options);
    }
    this.#server.emit("connection", socket);
  }

  #admit(socket: TLSSocket): void {
    // Ignore errors until the receiver of the socket attaches its own listener.
    socket.on("error", () => undefined);
    const { port, onSecure } = this.#options;
    if (port.refusal === undefined) {
      this.#settled(socket);
      onSecure(socket);
      return;
    }
    const certificate = this.#certificates?.take(socket);
    port.refusal({ certificate, host: this.#placeOf(socket)?.host }).then(
      (reason) => {
        if (reason !== undefined) return this.#reject(socket, reason);
        this.#settled(socket);
        // The client may have disconnected during the check.
        if (!socket.destroyed) onSecure(socket);
      },
      (error: unknown) => this.#reject(socket, toError(error)),
    );
  }

  #reject(socket: TLSSocket, reason: Error): void {
    this.#settled(socket);
    const address = this.#placeOf(socket)?.address ?? "unknown";
    this.#options.port.onRejected?.({ socket, address, reason });
    socket.destroy();
  }

  #placeOf(socket: TLSSocket): ClientPlace | undefined {
    return this.#places.get(rawSocketOf(socket));
  }

  #settled(socket: Socket): void {
    this.#pending.delete(rawSocketOf(socket));
  }
}

/**
 * Returns the raw socket underlying a TLS socket, which Node stores in a private field. Any other socket is
 * returned as is.
 */
export function rawSocketOf(socket: Socket): Socket {
  return (socket as { _parent?: Socket | null })._parent ?? socket;
}
