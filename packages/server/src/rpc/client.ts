/**
 * The remote end of a connection. Get the address and certificate from this class rather than from a socket:
 * an HTTP/2 request may reach the HTTP/1 server through an in-process connection, whose socket has neither.
 */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type PeerCertificate, TLSSocket } from "node:tls";
import type { ClientAccount } from "./client-account.ts";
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
  /**
   * Empty if the client has no verified certificate. Cached, because parsing a certificate costs more than a small
   * call.
   */
  #certificateName: string | undefined = undefined;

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

  /** The common name in the client's certificate; undefined without a verified certificate. */
  get certificateName(): string | undefined {
    this.#certificateName ??= getCommonName(this.#socket);
    return this.#certificateName === "" ? undefined : this.#certificateName;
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
    this.#socket.destroy();
  }

  onClose(listener: () => void): void {
    if (this.#socket.destroyed) listener();
    else this.#socket.once("close", listener);
  }
}

const CLIENTS = new WeakMap<Duplex, Client>();

/** Returns the client of an HTTP/1 request, given the request's socket. */
export function getClient(socket: Duplex): Client {
  let client = CLIENTS.get(socket);
  if (client === undefined) {
    client = new Client(socket as Socket);
    CLIENTS.set(socket, client);
  }
  return client;
}

/** Attributes the requests on `socket`, an in-process connection, to `client`. */
export function assignClient(client: Client, socket: Duplex): void {
  CLIENTS.set(socket, client);
}

function getCommonName(socket: Socket): string {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return "";
  // The holder of an invitation chooses its member's name, which must not make it the user of that name.
  if ((getClientPurpose(socket)?.kind ?? "client") !== "client") return "";
  // Node returns null for a closed socket, although the declared type excludes it.
  const certificate = socket.getPeerCertificate() as Partial<PeerCertificate> | null;
  const name: unknown = certificate?.subject?.CN;
  return typeof name === "string" ? name : "";
}
