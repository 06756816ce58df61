/** Captures the certificate chains that clients present to a TLS server. */
import type { X509Certificate } from "node:crypto";
import type { Server, TLSSocket } from "node:tls";

/**
 * Node can read a client's issuer chain only once, and some Node 24 releases read it themselves before they
 * emit the connection. This class therefore reads it first, at the end of the handshake.
 */
export class ClientCertificates {
  readonly #certificates = new WeakMap<TLSSocket, X509Certificate | undefined>();

  constructor(server: Server) {
    // This is the only event that exposes a client's socket during the handshake. The secret is not needed,
    // so wipe it.
    server.on("keylog", (secret, socket) => {
      secret.fill(0);
      if (this.#certificates.has(socket)) return;
      this.#certificates.set(socket, undefined);
      socket.prependOnceListener("secure", () => {
        this.#certificates.set(socket, socket.getPeerX509Certificate());
      });
    });
  }

  /** Returns the client's certificate, or undefined if it presented none. */
  take(socket: TLSSocket): X509Certificate | undefined {
    const certificate = this.#certificates.get(socket) ?? socket.getPeerX509Certificate();
    this.#certificates.delete(socket);
    return certificate;
  }
}
