/** Finds the client certificates that are in use and expire soon. A member sees them only in TLS handshakes. */
import { type ExpiringClient, expiryWarningMs, EXPIRY_WARNING_MS_MAX } from "@kvorum/proto";

/** Covers clients that connect only briefly. It is short because their renewed certificate may go to another member. */
const REMEMBERED_MS = 3_600_000;
const REMEMBERED_MAX = 1000;
/** The list travels in the metadata of every status response. */
const REPORTED_MAX = 10;
const NAME_LENGTH_MAX = 64;

export interface PresentedCertificate {
  readonly name: string;
  readonly address: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

interface Use extends PresentedCertificate {
  connections: number;
  /** True if a certificate of the same name that lasts longer has been presented since. */
  isReplaced: boolean;
  closedAtMs: number;
}

export class ClientExpiry {
  readonly #wallMs: () => number;
  /** By name, and then by address and expiry. */
  readonly #uses = new Map<string, Map<string, Use>>();
  readonly #closed = new Set<Use>();

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  /** Returns the function to call when the connection closes. */
  add(certificate: PresentedCertificate): () => void {
    this.#replaceOlder(certificate);
    const uses = this.#uses.getOrInsert(certificate.name, new Map());
    const unused = { ...certificate, connections: 0, isReplaced: false, closedAtMs: 0 };
    const use = uses.getOrInsert(keyOf(certificate), unused);
    this.#closed.delete(use);
    use.connections++;
    use.isReplaced = false;
    return () => {
      if (--use.connections > 0) return;
      use.closedAtMs = this.#wallMs();
      const isKept = !use.isReplaced && isExpiring(use, use.closedAtMs);
      if (isKept && this.#closed.size < REMEMBERED_MAX) this.#closed.add(use);
      else this.#forget(use);
    };
  }

  /** Returns the earliest expiry of each name, earliest first. */
  list(): ExpiringClient[] {
    const nowMs = this.#wallMs();
    for (const use of this.#closed) if (nowMs - use.closedAtMs > REMEMBERED_MS) this.#forget(use);
    const clients: ExpiringClient[] = [];
    for (const [name, uses] of this.#uses) {
      let notAfterMs = Infinity;
      for (const use of uses.values()) {
        if (isExpiring(use, nowMs)) notAfterMs = Math.min(notAfterMs, use.notAfterMs);
      }
      if (notAfterMs < Infinity) clients.push({ name: name.slice(0, NAME_LENGTH_MAX), notAfterMs });
    }
    return clients.toSorted((a, b) => a.notAfterMs - b.notAfterMs).slice(0, REPORTED_MAX);
  }

  /** An open connection keeps its certificate after a renewal, but one from another host may have missed the renewal. */
  #replaceOlder({ name, address, notBeforeMs, notAfterMs }: PresentedCertificate): void {
    for (const use of this.#uses.get(name)?.values() ?? []) {
      if (use.notAfterMs >= notAfterMs) continue;
      use.isReplaced = true;
      const isRenewed = use.address === address && use.notBeforeMs <= notBeforeMs;
      if (isRenewed || use.connections === 0) this.#forget(use);
    }
  }

  #forget(use: Use): void {
    this.#closed.delete(use);
    const uses = this.#uses.get(use.name);
    if (uses?.get(keyOf(use)) !== use) return;
    uses.delete(keyOf(use));
    if (uses.size === 0) this.#uses.delete(use.name);
  }
}

function keyOf({ address, notAfterMs }: PresentedCertificate): string {
  return `${address} ${notAfterMs}`;
}

/** A connection routinely outlives a short-lived certificate, so the report of one ends an hour after its expiry. */
function isExpiring(certificate: PresentedCertificate, nowMs: number): boolean {
  const warningMs = expiryWarningMs(certificate);
  const leftMs = certificate.notAfterMs - nowMs;
  return leftMs < warningMs && (leftMs > -REMEMBERED_MS || warningMs === EXPIRY_WARNING_MS_MAX);
}
