import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { createServer, type Server, type TlsOptions, type TLSSocket } from "node:tls";
import { overrideChainError } from "@kvorum/proto/tls";
import { unpooled } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { type CertificatePurpose, getPurpose } from "../../base/lib/certificate-purpose.ts";
import { toError } from "../../base/lib/error-code.ts";
import { clientAddress, clientHost } from "./client-address.ts";
import { HELLO_BYTES_MAX, pendingConnectionsMax, PREFACE_TIMEOUT_MS } from "./http2/limits.ts";
import type { OnRejection } from "./rejections.ts";

const HANDSHAKE_RECORD = 22;
/** A record header is the content type (1 byte), the version (2) and the length (2). */
const RECORD_HEADER_BYTES = 5;
/** A handshake message header is the type (1 byte) and the length (3). */
const MESSAGE_HEADER_BYTES = 4;

/** A client that failed its handshake or was rejected. */
export interface HandshakeRejection {
  /** This socket is closed, or about to be. */
  readonly socket: TLSSocket;
  /** `host:port`, or `unknown`. */
  readonly address: string;
  readonly reason: Error;
  readonly host?: string | undefined;
  /** Present if the client proved that it holds the key. The issuer may be untrusted. */
  readonly certificate?: X509Certificate | undefined;
}

/** A client that has completed its handshake. Its certificate is valid, if one was required. */
export interface SecureClient {
  readonly socket: Socket;
  /** Linked to the issuer certificates that the client sent. */
  readonly certificate: X509Certificate | undefined;
  /** The client's IP address; undefined for a unix socket. */
  readonly host: string | undefined;
  /** The result of `options` that the handshake began with. */
  readonly options?: TlsOptions | undefined;
}

/** Gives a client's certificate chain that OpenSSL rejects a second verification. */
export interface ChainFallback {
  /** Must verify the whole chain, because OpenSSL reports only its last error. Must not throw. */
  readonly acceptsChain?: (presented: readonly Buffer[]) => boolean;
}

/** The TLS settings of a listener. */
export interface TlsListenerConfig {
  readonly clock: Pick<Clock, "defer">;
  /**
   * Returns Node's options for the next handshake: certificate, key and client verification. Returning a new object
   * signals a renewed certificate. The client verification settings must never change.
   */
  readonly options: () => TlsOptions & ChainFallback;
  /**
   * Performs additional checks on a client with a valid certificate. Resolves to the reason for rejecting it,
   * or to undefined to accept it.
   */
  readonly checkClient?: ((client: SecureClient) => Promise<Error | undefined>) | undefined;
  readonly onRejected?: (rejection: HandshakeRejection) => void;
}

export interface TlsAcceptorOptions {
  readonly port: TlsListenerConfig;
  /** ALPN protocols in order of preference. Defaults to HTTP/2 and HTTP/1.1. */
  readonly protocols?: readonly string[] | undefined;
  readonly onSecure: (socket: Socket) => void;
  /** Receives connections that do not start with a TLS handshake. If omitted, they are closed. */
  readonly onPlain?: ((socket: Socket) => void) | undefined;
  readonly onRejection?: OnRejection | undefined;
  /** The memory that pending handshakes may use. */
  readonly memoryBytesMax?: number | undefined;
}

interface RemoteAddress {
  readonly host: string | undefined;
  readonly address: string;
}

/** Recorded at the handshake, because Node forgets the certificate when the client disconnects. */
const PURPOSES = new WeakMap<Socket, CertificatePurpose>();

/** Returns the purpose of the client's certificate, if the cluster issued it. */
export function getClientPurpose(socket: Socket): CertificatePurpose | undefined {
  return PURPOSES.get(socket);
}

/** Node's TLS server accepts `allowPartialTrustChain` but does not apply it to its secure context. */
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
  #tlsOptions: TlsOptions & ChainFallback;
  /** Raw sockets whose handshake is not complete, oldest first. */
  readonly #pending = new Set<Socket>();
  /** Sockets whose ClientHello has arrived but whose handshake has not started. */
  readonly #waiting: Socket[] = [];
  readonly #startNext = (): void => {
    const socket = this.#waiting.shift();
    if (this.#waiting.length > 0) this.#options.port.clock.defer(this.#startNext);
    if (socket?.destroyed === false) this.#startHandshake(socket);
    else if (socket !== undefined) this.#removePending(socket);
  };
  /**
   * Client addresses by raw socket, saved at accept time: a socket that the client has reset loses its
   * address, although a request may still be readable from it.
   */
  readonly #addresses = new WeakMap<Socket, RemoteAddress>();
  readonly #handshakeOptions = new WeakMap<Socket, TlsOptions>();

  constructor(options: TlsAcceptorOptions) {
    this.#options = options;
    this.#tlsOptions = options.port.options();
    this.#server = createServer({
      ALPNProtocols: [...(options.protocols ?? ["h2", "http/1.1"])],
      handshakeTimeout: PREFACE_TIMEOUT_MS,
      ...this.#tlsOptions,
    });
    applyPartialTrust(this.#server, this.#tlsOptions);
    this.#certificates =
      options.port.checkClient && new ClientCertificates(this.#server, () => this.#tlsOptions);
    // Every handshake ends with one of these two events, even if the connection is lost.
    this.#server.on("secureConnection", (socket) => this.#admit(socket));
    this.#server.on("tlsClientError", (error, socket) => this.#reject(socket, error));
  }

  accept(socket: Socket): void {
    if (this.#pending.size >= pendingConnectionsMax(this.#options.memoryBytesMax)) {
      const oldest = this.#pending.values().next().value!;
      this.#options.onRejection?.("handshakes", clientAddress(oldest));
      this.#removePending(oldest);
      oldest.destroy();
    }
    this.#pending.add(socket);
    this.#addresses.set(socket, { host: clientHost(socket), address: clientAddress(socket) });
    this.#awaitHello(socket);
  }

  #awaitHello(socket: Socket): void {
    const { onPlain } = this.#options;
    const onClose = (): void => this.#removePending(socket);
    const onTimeout = (): void => void socket.destroy();
    let received: Buffer = Buffer.alloc(0);
    const onReadable = (): void => {
      // Without a size, `read` returns only the first chunk, and no event announces the others.
      const bytes = socket.read(socket.readableLength) as Buffer | null;
      // Null means that the client has disconnected.
      if (bytes === null) return;
      received = unpooled(received, bytes);
      if (!isHelloComplete(received)) {
        if (received.length > HELLO_BYTES_MAX) socket.destroy();
        return;
      }
      socket.off("readable", onReadable);
      socket.off("close", onClose);
      socket.setTimeout(0, onTimeout);
      socket.unshift(received);
      if (received[0] === HANDSHAKE_RECORD || onPlain === undefined) {
        return this.#enqueueHandshake(socket);
      }
      this.#removePending(socket);
      onPlain(socket);
    };
    socket.once("close", onClose);
    socket.setTimeout(this.#tlsOptions.handshakeTimeout ?? PREFACE_TIMEOUT_MS, onTimeout);
    socket.on("readable", onReadable);
  }

  #enqueueHandshake(socket: Socket): void {
    this.#waiting.push(socket);
    if (this.#waiting.length === 1) this.#options.port.clock.defer(this.#startNext);
  }

  #startHandshake(socket: Socket): void {
    const options = this.#options.port.options();
    if (options !== this.#tlsOptions) {
      this.#tlsOptions = options;
      this.#server.setSecureContext(options);
      applyPartialTrust(this.#server, options);
    }
    this.#handshakeOptions.set(socket, options);
    this.#server.emit("connection", socket);
  }

  #admit(socket: TLSSocket): void {
    // Ignore errors until the receiver of the socket attaches its own listener.
    socket.on("error", () => undefined);
    const { port, onSecure } = this.#options;
    if (port.checkClient === undefined) {
      this.#removePending(socket);
      onSecure(socket);
      return;
    }
    const certificate = this.#certificates?.take(socket);
    const purpose = getPurpose(certificate);
    if (purpose !== undefined) PURPOSES.set(socket, purpose);
    const options = this.#handshakeOptions.get(getRawSocket(socket));
    port.checkClient({ socket, certificate, host: this.#getAddress(socket)?.host, options }).then(
      (reason) => {
        if (reason !== undefined) return this.#reject(socket, reason, certificate);
        this.#removePending(socket);
        // The client may have disconnected during the check.
        if (!socket.destroyed) onSecure(socket);
      },
      (error: unknown) => this.#reject(socket, toError(error)),
    );
  }

  #reject(socket: TLSSocket, reason: Error, certificate = this.#certificates?.get(socket)): void {
    this.#removePending(socket);
    const { address = "unknown", host } = this.#getAddress(socket) ?? {};
    this.#options.port.onRejected?.({ socket, address, reason, host, certificate });
    socket.destroy();
  }

  #getAddress(socket: TLSSocket): RemoteAddress | undefined {
    return this.#addresses.get(getRawSocket(socket));
  }

  #removePending(socket: Socket): void {
    this.#pending.delete(getRawSocket(socket));
  }
}

/**
 * Returns the raw socket underlying a TLS socket, which Node stores in a private field. Any other socket is
 * returned as is.
 */
export function getRawSocket(socket: Socket): Socket {
  return (socket as { _parent?: Socket | null })._parent ?? socket;
}

/** Captures the certificates that clients present, because Node closes a rejected socket before it reports it. */
class ClientCertificates {
  readonly #certificates = new WeakMap<TLSSocket, X509Certificate | undefined>();

  constructor(server: Server, getFallback: () => ChainFallback) {
    // This is the only event that exposes a client's socket during the handshake. The secret is not needed, so wipe it.
    server.on("keylog", (secret, socket) => {
      secret.fill(0);
      if (this.#certificates.has(socket)) return;
      this.#certificates.set(socket, undefined);
      const { acceptsChain } = getFallback();
      if (acceptsChain !== undefined) {
        overrideChainError(socket, (chain, error) =>
          error && acceptsChain(chain) ? undefined : error,
        );
      }
      socket.prependOnceListener("secure", () => {
        this.#certificates.set(socket, socket.getPeerX509Certificate());
      });
    });
  }

  /** Returns undefined unless the handshake was completed. */
  get(socket: TLSSocket): X509Certificate | undefined {
    return this.#certificates.get(socket);
  }

  /** Returns the client's certificate, or undefined if it presented none. */
  take(socket: TLSSocket): X509Certificate | undefined {
    const certificate = this.#certificates.get(socket) ?? socket.getPeerX509Certificate();
    this.#certificates.delete(socket);
    return certificate;
  }
}

/**
 * Reports whether `bytes`, the start of a connection, contain a complete ClientHello in one or more records. Also
 * returns true if they cannot be a ClientHello, since there is nothing to wait for. See RFC 8446, section 4.1.2.
 */
export function isHelloComplete(bytes: Buffer): boolean {
  const parts: Buffer[] = [];
  for (let offset = 0; offset < bytes.length;) {
    if (bytes[offset] !== HANDSHAKE_RECORD) return true;
    const start = offset + RECORD_HEADER_BYTES;
    if (start > bytes.length) return false;
    offset = start + bytes.readUInt16BE(start - 2);
    parts.push(bytes.subarray(start, offset));
  }
  const message = Buffer.concat(parts);
  if (message.length < MESSAGE_HEADER_BYTES) return false;
  return message.length >= MESSAGE_HEADER_BYTES + message.readUIntBE(1, 3);
}
