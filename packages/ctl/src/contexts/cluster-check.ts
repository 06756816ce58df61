/** Keeps a context's credentials and writes from a former member's address that another cluster has taken over. */
import type { Client, ClientOptions } from "@kvorum/client";
import { EtcdError, EtcdErrors, quorumSize } from "@kvorum/proto";
import { hasAddress } from "./address.ts";
import { ForeignWarnings } from "./foreign-warnings.ts";
import type { MemberRecord } from "./member-record.ts";
import type { ProbeSettings } from "./restore-conflict.ts";

type ReportedIds = ReadonlyMap<string, bigint>;

/** For this long after a record was written, a learned address is assumed to still run a server that checks cluster IDs. */
export const RECORD_VALID_MS: number = 10 * 60_000;

export interface CallKind {
  readonly isWrite: boolean;
  /** False if the call is addressed to one endpoint. */
  readonly hasChoice: boolean;
}

/** Reports whether the cluster with `id` is the recorded one after a restore, and not another at some of its addresses. */
export function isRestored(
  given: readonly string[],
  { clusterId, endpoints }: Pick<MemberRecord, "clusterId" | "endpoints">,
  id: bigint,
  reported: ReportedIds,
): boolean {
  const reporters = endpoints.filter((endpoint) => reported.get(endpoint) === id);
  const named = reporters.filter((endpoint) => given.includes(endpoint));
  const majority = quorumSize(endpoints.length);
  if ([...reported.values()].includes(BigInt(`0x${clusterId}`))) return named.length >= majority;
  // A restore often starts with a single member. The user never chose a learned address, so it proves nothing.
  return named.length > 0;
}

export interface CheckOptions extends ProbeSettings {
  /** The clusters that earlier commands have found running beside the context's own. */
  readonly foreignIds?: readonly bigint[] | undefined;
  /** True for a command that reports a second cluster by itself. */
  readonly isDiagnostic?: boolean | undefined;
}

export class ClusterCheck {
  record: MemberRecord;
  readonly #settings: CheckOptions;
  readonly #warnings: ForeignWarnings;
  readonly #reported = new Map<string, bigint>();
  readonly #pending = new WeakMap<Client, Map<string, Promise<void>>>();
  readonly #comparisons = new Map<string, Promise<void>>();
  #survey: Promise<void> | undefined;
  #id: bigint;

  constructor(record: MemberRecord, settings: CheckOptions) {
    this.record = record;
    this.#settings = settings;
    this.#warnings = new ForeignWarnings(settings);
    this.#id = BigInt(`0x${record.clusterId}`);
  }

  get id(): bigint {
    return this.#id;
  }

  get clientOptions(): Pick<ClientOptions, "clusterId" | "onClusterId"> {
    return {
      clusterId: this.#id,
      onClusterId: (id, reported) => {
        for (const [endpoint, other] of reported) {
          this.#reported.set(endpoint, other);
          if (id === this.#id && other !== id) this.#warnOf(endpoint, other);
        }
      },
    };
  }

  observe(endpoint: string, id: bigint): void {
    this.#reported.set(endpoint, id);
  }

  /** Reads the cluster ID at every recorded address, for the checks of later calls. No call waits for it. */
  async surveyUntil(signal: AbortSignal): Promise<void> {
    const { options, timeoutMs } = this.#settings;
    const { Probe } = await import("./probe.ts");
    if (signal.aborted) return;
    const probes = this.record.endpoints.map((endpoint) => new Probe(options, endpoint));
    signal.addEventListener("abort", () => probes.forEach((probe) => probe.close()));
    await Promise.allSettled(
      probes.map(async (probe) => {
        const id = await probe.readClusterId(timeoutMs).finally(() => probe.close());
        this.observe(probe.endpoint, id);
      }),
    );
  }

  /** Makes the next calls verify their endpoints again. */
  expire(): void {
    this.#reported.clear();
    this.#comparisons.clear();
    this.#survey = undefined;
  }

  /** Rejects unless `client` may send the request to the endpoint. */
  async verify(client: Client, endpoint: string, call: CallKind): Promise<void> {
    await this.#verifyId(client, endpoint, call);
    await this.#verifyAge(endpoint);
  }

  /** Sends requests only after an endpoint has reported another cluster than the recorded one. */
  async #verifyAge(endpoint: string): Promise<void> {
    const settings = this.#settings;
    const { clusterId, endpoints, restore } = this.record;
    const id = this.#id.toString(16);
    const hasGoneBack = id !== clusterId && restore?.formerIds.includes(id) === true;
    const rivals = endpoints.filter(
      (url) =>
        settings.isDiagnostic !== true &&
        ![undefined, 0n, this.#id].includes(this.#reported.get(url)),
    );
    if (!hasGoneBack && rivals.length === 0) return;
    const compare = async (): Promise<void> => {
      const { checkNoLaterRestore, checkNotReplaced } = await import("./restore-conflict.ts");
      if (hasGoneBack) await checkNotReplaced(settings, endpoint, restore.term);
      await Promise.all(rivals.map((rival) => checkNoLaterRestore(settings, endpoint, rival)));
    };
    const key = [id, endpoint, ...rivals].join();
    await this.#comparisons.getOrInsertComputed(key, compare);
  }

  async #verifyId(client: Client, endpoint: string, call: CallKind): Promise<void> {
    if (!this.#reported.has(endpoint)) {
      if (this.#canPresume(client, endpoint, call)) return;
      await this.#identify(client, endpoint, call);
    }
    const id = this.#reported.get(endpoint) ?? 0n;
    if (id === 0n || id === this.#id) return;
    await (this.#survey ??= this.#askMembers());
    if (this.follow(id, this.#reported)) return;
    this.#warnOf(endpoint, id);
    throw EtcdError.from(EtcdErrors.clusterIdMismatch);
  }

  /** Reports whether `id` is the context's cluster, and adopts it after a restore. */
  follow(id: bigint, reported: ReportedIds): boolean {
    if (id === this.#id) return true;
    const { given, warn, foreignIds = [] } = this.#settings;
    const clusterId = this.#id.toString(16);
    const { endpoints } = this.record;
    const reporters = endpoints.filter((endpoint) => reported.get(endpoint) === id);
    if (foreignIds.includes(id) && reporters.length < quorumSize(endpoints.length)) return false;
    if (!isRestored(given, { ...this.record, clusterId }, id, reported)) {
      this.#warnIfReplaced(id, reported);
      return false;
    }
    warn(`the cluster ID has changed from ${clusterId} to ${id.toString(16)}, as after a restore`);
    this.#id = id;
    return true;
  }

  /** Spares the usual command a round trip: the client rejects another cluster's response, and Kvorum refuses the write. */
  #canPresume({ endpoints }: Client, endpoint: string, { isWrite, hasChoice }: CallKind): boolean {
    if (this.#settings.options.authToken !== undefined || endpoint !== endpoints[0]) return false;
    // The user has chosen this endpoint, and a read does no harm there.
    if (endpoints.length === 1) return !isWrite && this.record.endpoints.includes(endpoint);
    if (!hasChoice || !isWrite) return hasChoice;
    const { checksClusterId, learnedAt } = this.record;
    const isRecent = Math.abs(Date.now() - learnedAt) < RECORD_VALID_MS;
    const isOwn =
      this.#settings.given.includes(endpoint) && this.record.endpoints.includes(endpoint);
    return checksClusterId === true && (isOwn || isRecent);
  }

  #identify(client: Client, endpoint: string, { hasChoice }: CallKind): Promise<void> {
    const pending = this.#pending.getOrInsertComputed(client, () => new Map());
    const retry = hasChoice ? "nonRepeatable" : "repeatable";
    const options = { endpoint, retry, timeoutMs: this.#settings.timeoutMs } as const;
    return pending.getOrInsertComputed(endpoint, () =>
      client.cluster
        .readClusterId({ ...options, expectsEtcd: this.record.checksClusterId === false })
        .then(({ clusterId }) => void this.#reported.set(endpoint, clusterId))
        .finally(() => pending.delete(endpoint)),
    );
  }

  /** Asks the recorded members for their cluster. It does not wait for one that refuses the connection. */
  async #askMembers(): Promise<void> {
    const unknown = this.record.endpoints.filter((endpoint) => !this.#reported.has(endpoint));
    const { given, options, timeoutMs } = this.#settings;
    const { Probe } = await import("./probe.ts");
    const probes = unknown.map((endpoint) => new Probe(options, endpoint));
    const ask = async (probe: (typeof probes)[number]): Promise<void> => {
      const id = await probe.readClusterId(timeoutMs).finally(() => probe.close());
      this.#reported.set(probe.endpoint, id);
      // Only the context's own endpoints can outvote a member of the recorded cluster.
      const irrelevant = probes.filter(
        ({ endpoint }) => id === this.#id && !given.includes(endpoint),
      );
      for (const other of irrelevant) other.close();
    };
    await Promise.allSettled(probes.map(ask));
  }

  /** A context whose own members have all been removed cannot follow a restore. */
  #warnIfReplaced(id: bigint, reported: ReportedIds): void {
    const { name, given, warn } = this.#settings;
    const { endpoints } = this.record;
    if (endpoints.some((url) => given.includes(url) || reported.get(url) === this.#id)) return;
    const reporters = endpoints.filter((url) => reported.get(url) === id);
    if (reporters.length < quorumSize(endpoints.length)) return;
    warn(
      `the addresses that context ${name} has learned now belong to cluster ${id.toString(16)}; ` +
        "if that is your cluster after a restore, add the context again with its endpoints",
    );
  }

  #warnOf(endpoint: string, id: bigint): void {
    const { name, given } = this.#settings;
    // The user can do nothing about a learned address, which the next member list replaces.
    if (!hasAddress(given, endpoint)) return;
    this.#warnings.add(
      { id: this.#id, endpoints: this.record.endpoints },
      endpoint,
      `${endpoint} belongs to cluster ${id.toString(16)}, not to ${this.#id.toString(16)}; ` +
        `remove it from context ${name}, or add the context again to use that cluster`,
    );
  }
}
