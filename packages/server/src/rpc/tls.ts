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

/** A client that failed its handshake, or was refused. */
export interface Rejection {
  /** This socket is closed, or about to be. */
  readonly socket: TLSSocket;
  /** `host:port`, or `unknown`. */
  readonly address: string;
  readonly reason: Error;
}

/** A client after its handshake. Its certificate, if it was asked for one, is valid. */
export interface SecureClient {
  /** Linked to its issuers, as far as the client sent them. */
  readonly certificate: X509Certificate | undefined;
  /** Its IP address; undefined at a unix socket. */
  readonly host: string | undefined;
}

/** The TLS settings of a port, provided by the owner of its certificate. */
export interface SecurePort {
  readonly clock: Pick<Clock, "defer">;
  /**
   * Node's options for the next handshake: certificate, key, client verification. A new object means
   * that the certificate was renewed. It must not change whether clients are verified.
   */
  readonly options: () => TlsOptions;
  /**
   * Decides about a client whose certificate is valid: resolves to the reason for a refusal, or to
   * undefined.
   */
  readonly refusal?: ((client: SecureClient) => Promise<Error | undefined>) | undefined;
  readonly onRejected?: (rejection: Rejection) => void;
}

export interface TlsAcceptorOptions {
  readonly port: SecurePort;
  /** Protocols offered in the handshake (ALPN), best first. Default: HTTP/2 and HTTP/1.1. */
  readonly protocols?: readonly string[] | undefined;
  readonly onSecure: (socket: Socket) => void;
  /** Takes connections that do not begin with a handshake; without it they are closed. */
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
 * Performs handshakes. Clients that fail or take too long are dropped, and so is the oldest handshake when
 * too many are pending.
 *
 * A ClientHello costs the server a signature and the client nothing: it may send the same bytes a
 * thousand times. Only one handshake therefore begins in each event-loop turn, and other clients are
 * served in between.
 */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  readonly #certificates: ClientCertificates | undefined;
  #used: TlsOptions;
  /** Raw sockets whose handshake is not complete, oldest first. */
  readonly #pending = new Set<Socket>();
  /** Sockets whose ClientHello has arrived and whose handshake has not begun. */
  readonly #waiting: Socket[] = [];
  readonly #beginNext = (): void => {
    const socket = this.#waiting.shift();
    if (this.#waiting.length > 0) this.#options.port.clock.defer(this.#beginNext);
    if (socket?.destroyed === false) this.#shakeHands(socket);
    else if (socket !== undefined) this.#settled(socket);
  };
  /**
   * Client addresses by raw socket, stored when the socket was accepted: a socket that the client has
   * reset has lost its address, although a request may still be read from it.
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
      // Null means that the client has left.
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
    // Ignore errors until the receiver of the socket listens to them.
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
        // The client may have left during the check.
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

/** The accepted socket below a TLS socket, for which Node has only a private field; any other socket itself. */
export function rawSocketOf(socket: Socket): Socket {
  return (socket as { _parent?: Socket | null })._parent ?? socket;
}
