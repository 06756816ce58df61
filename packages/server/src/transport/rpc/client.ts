/**
 * The remote end of a connection. Get the address and certificate from this class rather than from a socket:
 * an HTTP/2 request may reach the HTTP/1 server through an in-process connection, whose socket has neither.
 */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import { getCommonName } from "@kvorum/proto/go";
import type { ClientAccount } from "./memory/client-account.ts";
import { clientAddress } from "./client-address.ts";
import { getConnectionUsage } from "./connection-usage.ts";
import type { CallClient } from "./service.ts";
import { getClientPurpose } from "./tls.ts";

let lastId = 0;

export class Client {
  /** Unique in the process. */
  readonly id: number = ++lastId;
  readonly #socket: Socket;
  /** `host:port`, or `unknown`. */
  readonly address: string;
  readonly account: ClientAccount | undefined;
  /** See `CallClient`. */
  streamsAtLimit: number | undefined = undefined;
  /** Writes the last responses of the connection's calls. Only HTTP/2 can do so. */
  beforeClose: (() => Promise<void>) | undefined = undefined;
  /** Cached, because parsing a certificate costs more than a small call. */
  #certificate: { readonly name: string | undefined } | undefined = undefined;

  #withoutCertificate: CallClient | undefined = undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
    // Read the address now: a closed socket loses it, and calls that end with the socket still log it.
    this.address = clientAddress(socket);
    this.account = getConnectionUsage(socket).account;
  }

  get isSecure(): boolean {
    return this.#socket instanceof TLSSocket;
  }

  /** The common name in the client's verified certificate; undefined if there is no such name. */
  get certificateName(): string | undefined {
    return this.certificateCredential || undefined;
  }

  /** Like `certificateName`, but empty for a verified certificate without a name, which etcd takes as a credential. */
  get certificateCredential(): string | undefined {
    return (this.#certificate ??= { name: getVerifiedName(this.#socket) }).name;
  }

  /** The same connection, for a protocol in which the certificate does not identify the user. */
  get withoutCertificate(): CallClient {
    this.#withoutCertificate ??= {
      id: this.id,
      address: this.address,
      certificateName: undefined,
      account: this.account,
      close: () => this.close(),
      onClose: (listener) => this.onClose(listener),
    };
    return this.#withoutCertificate;
  }

  close(): void {
    if (this.beforeClose === undefined) this.#socket.destroy();
    else void this.beforeClose().then(() => this.#socket.destroy());
  }

  onClose(listener: () => void): void {
    if (this.#socket.destroyed) listener();
    else this.#socket.once("close", listener);
  }
}

const CLIENTS = new WeakMap<Duplex, Client>();

/** Returns the client of an HTTP/1 request, given the request's socket. */
export function getClient(socket: Duplex): Client {
  return CLIENTS.getOrInsertComputed(socket, () => new Client(socket as Socket));
}

/** Attributes the requests on `socket`, an in-process connection, to `client`. */
export function assignClient(client: Client, socket: Duplex): void {
  CLIENTS.set(socket, client);
}

function getVerifiedName(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  // The holder of an invitation chooses its member's name, which must not make it the user of that name.
  if ((getClientPurpose(socket)?.kind ?? "client") !== "client") return undefined;
  // Node returns null for a closed socket, and an empty object without a certificate. The declared type excludes both.
  const certificate = socket.getPeerCertificate() as { readonly raw?: Buffer } | null;
  return certificate?.raw === undefined ? undefined : getCommonName(certificate);
}
