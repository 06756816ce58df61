/** Carries out the actions of one `EndpointHealth`, and gives it their results. */
import { activeNow } from "../transport/active-time.ts";
import { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import type { ConnectionPool } from "../transport/connection-pool.ts";
import type { TransportOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { confirmFault } from "./confirm-fault.ts";
import type { EndpointBackends } from "./endpoint-backends.ts";
import { EndpointHealth, type HealthActions } from "./endpoint-health.ts";
import { MemberProbe, readHeaderAnonymously } from "./member-probe.ts";
import type { TokenCache } from "./token-cache.ts";

export interface ProberOptions {
  readonly pool: ConnectionPool;
  readonly tokens: TokenCache;
  readonly guard: TransportOptions["guard"];
  readonly closed: AbortSignal;
  readonly probeLimitMs: () => number;
  readonly expectedId: () => bigint | undefined;
  /** Follows every event. */
  readonly onChange: () => void;
}

/** A late response still ends a fault if no endpoint is faster, so a probe stays open long after its limit. */
const PROBE_TIMEOUT_MS = 30_000;

export class EndpointProber implements HealthActions {
  readonly health: EndpointHealth;
  readonly #connection: Connection;
  readonly #options: ProberOptions;
  readonly #probe: MemberProbe;
  readonly #canceled = new AbortController();
  #hasSampled = false;

  /** The guard checks endpoints, so its approval does not cover a spare connection to one. */
  constructor(
    connection: Connection,
    backends: EndpointBackends,
    isSpare: boolean,
    options: ProberOptions,
  ) {
    const { tokens, guard, expectedId, probeLimitMs, onChange } = options;
    this.health = new EndpointHealth(connection, backends, this, probeLimitMs);
    this.#connection = connection;
    this.#options = options;
    this.#probe = new MemberProbe(connection, tokens, guard, isSpare ? expectedId : undefined);
    connection.onChange(() => {
      if (connection.isClosed) return;
      this.health.onConnectionChange();
      onChange();
    });
  }

  connect(): void {
    this.#connection.connect();
  }

  check(canFailOver: boolean): void {
    const startedAt = activeNow();
    void this.#probe
      .check(this.#scope(), canFailOver)
      .then(
        (report) => this.health.onChecked(report, activeNow() - startedAt, performance.now()),
        (error: unknown) => this.health.onCheckFailed(toEtcdError(error), performance.now()),
      )
      .then(this.#options.onChange);
  }

  identify(): void {
    void this.#probe
      .identify(this.#scope(), this.#options.expectedId())
      .catch(() => undefined)
      .then((report) => this.health.onIdentified(report, performance.now()))
      .then(this.#options.onChange);
  }

  confirm(roundTripMs: number): void {
    const { pool, tokens, closed } = this.#options;
    const { endpoint, handshakeMs } = this.#connection;
    const needsToken = tokens.current === undefined || tokens.current.value !== undefined;
    const check = { handshakeMs, roundTripMs, needsToken, closed };
    void confirmFault(pool.open(endpoint.text), check).then((confirmation) =>
      this.health.onConfirmed(confirmation, performance.now()),
    );
  }

  /** The probes alone may take seconds to reach two members, since one that gets no response holds up the next. */
  sampleMembers(): void {
    const { tokens, onChange } = this.#options;
    if (this.#hasSampled) return;
    this.#hasSampled = true;
    const scope = this.#scope();
    // Before a login, etcd names its member only in the response to a watch.
    const needsWatch = tokens.current === undefined && !this.#connection.position.epoch;
    // Three requests reach two members although one has failed.
    for (let count = 0; count < 3; count++) {
      const reported = needsWatch
        ? readHeaderAnonymously(this.#connection, {}, scope)
        : this.#probe.identify(scope, undefined);
      reported.then(
        (report) => {
          if (report?.clusterId) this.health.onReport(report, performance.now());
          onChange();
        },
        () => undefined,
      );
    }
  }

  shiftRotation(): void {
    this.#probe.identify(this.#scope(), undefined).catch(() => undefined);
  }

  cancelProbes(): void {
    this.#canceled.abort();
  }

  close(): void {
    this.#connection.close();
  }

  promote(): void {
    this.#options.pool.replace(this.#connection);
    this.#options.onChange();
  }

  #scope(): CallScope {
    return new CallScope(PROBE_TIMEOUT_MS, this.#options.closed, this.#canceled.signal).unref();
  }
}
