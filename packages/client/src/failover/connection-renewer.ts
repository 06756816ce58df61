/**
 * Replaces the connections that were opened with earlier certificates. They would work even after those expire, but
 * they keep the old identity, and block the end of a CA rotation. Each stays in use until its successor has passed a
 * probe, so a certificate that the cluster does not trust yet causes no outage.
 */
import { Backoff } from "@kvorum/proto";
import type { CertificateStore } from "../transport/certificate-store.ts";
import type { Connection } from "../transport/connection.ts";
import type { EndpointHealth } from "./endpoint-health.ts";
import type { EndpointSlot } from "./endpoint-slot.ts";
import type { Router } from "./router.ts";

const TICK_MS = 100;
const RETRY_INITIAL_MS = 500;
const RETRY_MS_MAX = 10_000;

interface Renewal {
  readonly backoff: Backoff;
  dialAt: number;
  successor?: EndpointHealth | undefined;
}

export class ConnectionRenewer {
  readonly #router: Router;
  readonly #certificates: CertificateStore;
  readonly #renewals = new Map<EndpointSlot, Renewal>();
  #timer: NodeJS.Timeout | undefined;

  constructor(router: Router, certificates: CertificateStore) {
    this.#router = router;
    this.#certificates = certificates;
    router.closed.addEventListener("abort", () => this.#stop());
  }

  /** Runs until no connection is outdated. */
  start(): void {
    this.#stop();
    this.#router.drainUnlisted((connection) => this.#isOutdated(connection));
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
  }

  #stop(): void {
    clearInterval(this.#timer);
    for (const renewal of this.#renewals.values()) discard(renewal);
    this.#renewals.clear();
  }

  #isOutdated({ position, hasFailed }: Connection): boolean {
    return !hasFailed && this.#certificates.isOutdated(position);
  }

  #tick(): void {
    const outdated = this.#router.endpoints.slots.filter(({ connections }) =>
      connections.some(({ connection }) => this.#isOutdated(connection)),
    );
    if (outdated.length === 0) return this.#stop();
    for (const [slot, renewal] of this.#renewals) if (!outdated.includes(slot)) discard(renewal);
    for (const slot of outdated) {
      const renewal = this.#renewals.get(slot) ?? {
        backoff: new Backoff(RETRY_INITIAL_MS, RETRY_MS_MAX),
        dialAt: 0,
      };
      this.#renewals.set(slot, renewal);
      if (performance.now() >= renewal.dialAt) this.#advance(slot, renewal);
    }
  }

  #advance(slot: EndpointSlot, renewal: Renewal): void {
    const successor = (renewal.successor ??= slot.openSuccessor());
    const { current } = slot;
    const { clusterId, connection, probedAt, isIdentifying, rank } = successor;
    const isProbed = probedAt > -Infinity && !isIdentifying;
    if (!isProbed && !connection.hasFailed) return successor.probe(RETRY_MS_MAX);
    const isSameCluster =
      clusterId === current.clusterId || !this.#router.endpoints.isForeign(successor);
    if (isProbed && clusterId !== undefined && isSameCluster && rank <= current.rank) {
      renewal.successor = undefined;
      return slot.replace(successor);
    }
    discard(renewal);
    renewal.dialAt = performance.now() + renewal.backoff.nextMs();
    const fields = { target: connection.endpoint.text };
    this.#router.options.log?.("warn", "failed to connect with the new certificates", fields);
  }
}

function discard(renewal: Renewal): void {
  renewal.successor?.retire();
  renewal.successor?.connection.close();
  renewal.successor = undefined;
}
