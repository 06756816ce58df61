/**
 * Tracks the certificates of open client connections. TLS checks a certificate only at the handshake, so connections
 * must be closed when their member is removed or their CA is retired.
 */
import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { StaleClient } from "@kvorum/proto";
import type { Clock } from "../env/env.ts";
import { getPurpose } from "../lib/certificate-purpose.ts";
import { getCommonName } from "../tls/certificate-names.ts";

/** Bounds the memory for clients that are no longer connected. */
const REMEMBERED_MAX = 1000;

interface Connection {
  readonly certificate: X509Certificate;
  readonly address: string;
}

export class ClientTracker {
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #connections = new Map<Socket, Connection>();
  readonly #members = new Map<Socket, bigint>();
  /** The clients whose latest connection during the rotation used a retiring CA, by address and name. */
  readonly #seen = new Map<string, StaleClient>();
  #retiring: readonly X509Certificate[] = [];

  constructor(clock: Pick<Clock, "wallMs">) {
    this.#clock = clock;
  }

  add(socket: Socket, certificate: X509Certificate, address: string): void {
    if (socket.destroyed) return;
    const purpose = getPurpose(certificate);
    const connection = { certificate, address };
    this.#connections.set(socket, connection);
    if (purpose?.kind === "member") this.#members.set(socket, purpose.memberId);
    socket.once("close", () => {
      this.#connections.delete(socket);
      this.#members.delete(socket);
    });
    if (this.#retiring.length > 0) this.#remember(connection);
  }

  /** Sets the CAs whose clients are reported as stale; none outside a rotation. */
  setRetiring(cas: readonly X509Certificate[]): void {
    this.#retiring = cas;
    this.#seen.clear();
    if (cas.length === 0) return;
    for (const connection of this.#connections.values()) this.#remember(connection);
  }

  staleClients(): StaleClient[] {
    const stale = new Map(this.#seen);
    for (const connection of this.#connections.values()) {
      if (!isReported(connection) || !hasIssuer(connection, this.#retiring)) continue;
      const client = this.#describe(connection);
      stale.set(keyOf(client), { ...client, isConnected: true });
    }
    return [...stale.values()];
  }

  /** Returns the number of connections that were closed. */
  closeIssuedBy(cas: readonly X509Certificate[]): number {
    const sockets = [...this.#connections].filter(([, connection]) => hasIssuer(connection, cas));
    for (const [socket] of sockets) socket.destroy();
    return sockets.length;
  }

  closeRemoved(isRemoved: (id: bigint) => boolean): void {
    for (const [socket, id] of this.#members) if (isRemoved(id)) socket.destroy();
  }

  #remember(connection: Connection): void {
    if (!isReported(connection)) return;
    const client = this.#describe(connection);
    if (!hasIssuer(connection, this.#retiring)) this.#seen.delete(keyOf(client));
    else if (this.#seen.size < REMEMBERED_MAX) this.#seen.set(keyOf(client), client);
  }

  #describe({ certificate, address }: Connection): StaleClient {
    const lastSeen = Math.floor(this.#clock.wallMs());
    return StaleClient.create({ name: getCommonName(certificate), address, lastSeen });
  }
}

/** An invitation connects only once, so there is nothing to reissue. */
function isReported({ certificate }: Connection): boolean {
  return getPurpose(certificate)?.kind !== "invitation";
}

/** The handshake has verified the signatures, so matching names and key identifiers is enough. */
function hasIssuer({ certificate }: Connection, cas: readonly X509Certificate[]): boolean {
  return cas.some((ca) => certificate.checkIssued(ca));
}

function keyOf({ name, address }: StaleClient): string {
  return `${address} ${name}`;
}
