/** Downloads a snapshot from the best member, and from the next one if that fails. */
import { createReadStream } from "node:fs";
import { CallError, type Client, UnreachableError } from "@kvorum/client";
import {
  Backoff,
  EtcdError,
  readProvenance,
  type SnapshotProvenance,
  type SnapshotResponse,
  toBuffer,
} from "@kvorum/proto";
import type { ScannedPosition } from "@kvorum/server/offline";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import { formatError } from "../../../format-error.ts";
import type { SpoolFile } from "../../../input/spool-file.ts";
import { pause } from "../../../io/pause.ts";
import { withOffline } from "../../../offline.ts";
import type { Session } from "../../../session/session.ts";
import { type Survey, surveySources } from "./choose-source.ts";
import type { MemberStatus, Route, SnapshotSource } from "./examine-member.ts";
import {
  type Expectation,
  findAdvertisers,
  findExpectation,
  lowerExpectation,
  meetsExpectation,
} from "./expected-position.ts";
import { findRestores, findStartingRestore, type ListedCluster } from "./find-restores.ts";
import { type SnapshotDestination, SnapshotWriter } from "./snapshot-writer.ts";
import {
  isSourceFailure,
  mayRecover,
  MixedClustersError,
  SourceError,
  StaleError,
} from "./source-error.ts";

export interface DownloadedSnapshot {
  readonly endpoint: string;
  /** Holds the connection that worked. */
  readonly client: Client;
  readonly provenance: SnapshotProvenance;
  /** The members of the cluster, as far as they are known. */
  readonly memberIds: readonly string[];
  /** The file holds at least this Raft index, which may exceed that of its provenance. */
  readonly index: number;
  readonly bytes: number;
  /** The size after any compression. */
  readonly storedBytes: number;
  /** The storage version. */
  readonly version: string;
  /** The corrupt records omitted from the snapshot; empty if it is complete. */
  readonly skipped: string;
}

export interface DownloadOptions {
  /** Each attempt that receives data opens a destination, and closes it. */
  readonly open: (
    provenance: SnapshotProvenance,
    endpoint: string,
    totalBytes: number,
  ) => Promise<SnapshotDestination>;
  /** Completes the record. If it resolves to undefined, it is called again with a temporary copy of the snapshot. */
  readonly amend?:
    | ((provenance: SnapshotProvenance, copy?: string) => Promise<SnapshotProvenance | undefined>)
    | undefined;
  /** Resolves to undefined if there is no room for a temporary copy. The download then does without one. */
  readonly openSpool?: (bytes: number) => Promise<SpoolFile | undefined>;
  /** Runs between the verification and the commit, which it prevents by rejecting. */
  readonly beforeCommit: (snapshot: DownloadedSnapshot) => Promise<void>;
  /** False for a stream, which cannot take back what it has sent. */
  readonly canRestart: boolean;
  readonly requiresQuorum: boolean;
  /** True to save a rehearsal despite `requiresQuorum`. The file is still marked. */
  readonly acceptsRehearsal?: boolean;
  /** True to save despite `requiresQuorum` if only the member's disk prevents a confirmation. The file is still marked. */
  readonly acceptsDiskFault?: boolean;
  readonly compresses?: boolean;
  readonly skipsCorrupt?: boolean;
  /** Limits the whole download. */
  readonly timeoutMs?: number | undefined;
  /** An attempt fails after this long without progress. */
  readonly stallMs?: number;
  readonly signal?: AbortSignal;
  readonly onProgress: (bytes: number, totalBytes: number) => void;
  readonly onWarning: (text: string) => void;
}

type DownloadSession = Pick<
  Session,
  "client" | "createExtraClient" | "endpoints" | "flags" | "openProbe"
>;

interface Incoming {
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly totalBytes: number;
  readonly fields: Omit<DownloadedSnapshot, "index" | "bytes" | "storedBytes">;
}

const STALL_MS = 30_000;
const CONFIRM_MS = 5000;
const REPORT_MS_MIN = 1000;
/** Consecutive calls reach the members behind a proxy in turn. Other calls in between could always skip the same ones. */
const CALLS_PER_ROUND = 4;
const ROUNDS = 4;
const RETRY_BACKOFF = new Backoff(50);
const SPOOL_READ_BYTES = 1024 * 1024;

function describeFailure(endpoint: string, error: unknown): string {
  const { cause } = error as Error;
  if (cause instanceof UnreachableError) return cause.message;
  const fault = error instanceof CallError ? error.faults[0]?.text : undefined;
  return `${endpoint}: ${fault ?? formatError(error)}`;
}

function describeStale(endpoint: string): string {
  return `no quorum confirmed that ${endpoint} has the latest writes, so nothing was saved; check ${kvorumctl("status")}`;
}

/** Opens the file only if it is read, so that a failure before that leaks no descriptor. */
async function* readSpool({ path }: SpoolFile): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path, { highWaterMark: SPOOL_READ_BYTES });
}

/** A member may read its whole store before the first chunk, and is assumed to do so at least this fast. */
const SCAN_BYTES_PER_MS = 10_000;

class Download {
  readonly #session: DownloadSession;
  readonly #options: DownloadOptions;
  readonly #signal: AbortSignal;
  readonly #deadline: number;
  readonly #stallMs: number;
  /** The endpoints that are not tried again. */
  readonly #failures = new Map<string, unknown>();
  #requiresQuorum: boolean;
  #canRestart = true;
  /** The position of the last file if it had no provenance of its own. */
  #scanned: ScannedPosition | undefined;

  constructor(session: DownloadSession, options: DownloadOptions) {
    const { timeoutMs, stallMs = STALL_MS } = options;
    this.#session = session;
    this.#options = options;
    this.#signal = options.signal ?? new AbortController().signal;
    this.#deadline = performance.now() + (timeoutMs ?? Infinity);
    this.#stallMs = Math.max(stallMs, (timeoutMs ?? 0) / session.endpoints.length);
    this.#requiresQuorum = options.requiresQuorum;
  }

  async run(): Promise<DownloadedSnapshot> {
    const cluster = await this.#findCluster();
    const routes = this.#session.endpoints.map((endpoint) => this.#route(endpoint, cluster));
    for (;;) {
      const untried = routes.filter(({ endpoint }) => !this.#failures.has(endpoint));
      const [source, next] = await this.#choose(untried, cluster);
      // The cluster has a quorum, so a member without one has old data.
      this.#requiresQuorum ||= source.read !== undefined;
      try {
        return await this.#tryEndpoint(source, next?.read === undefined);
      } catch (error) {
        this.#failures.set(source.endpoint, error);
        if (!this.#canRetry(error) || untried.every(({ endpoint }) => this.#failures.has(endpoint)))
          throw error;
        const failure = describeFailure(source.endpoint, error);
        this.#options.onWarning(`${failure}; trying another member`);
      }
    }
  }

  #canRetry(error: unknown): boolean {
    const isOver = this.#signal.aborted || performance.now() >= this.#deadline;
    return !isOver && this.#canRestart && isSourceFailure(error);
  }

  /** A member's own URL leads to no other member, so it needs no failover. */
  #route(endpoint: string, cluster: ListedCluster | undefined): Route {
    const { client } = this.#session;
    const isMemberUrl = findAdvertisers(endpoint, cluster?.members ?? []).length === 1;
    return isMemberUrl ? { endpoint, client, failsOver: false } : this.#openRoute(endpoint);
  }

  #openRoute(endpoint: string): Route {
    const { createExtraClient, endpoints } = this.#session;
    // The command is not waiting for this endpoint if another one responds.
    const notices = endpoints.length > 1 && { onWait: undefined };
    const client = createExtraClient({ endpoints: [endpoint], ...notices });
    return { endpoint, client, failsOver: true };
  }

  #limit(ms: number): number {
    return Math.max(1, Math.min(ms, this.#deadline - performance.now()));
  }

  /** Asks the client, because calls to a named endpoint bypass its check of the cluster. */
  async #findCluster(): Promise<ListedCluster | undefined> {
    const { client, endpoints } = this.#session;
    if (endpoints.length === 1 && client.endpoints.length === 1) return undefined;
    const options = { signal: this.#signal, timeoutMs: this.#limit(this.#stallMs) };
    const { header, members } = await client.cluster.memberList({
      ...options,
      linearizable: false,
    });
    return header && { id: header.clusterId, raftTerm: header.raftTerm, members };
  }

  /** Resolves to the sources that belong to the cluster, with the best one first. */
  async #choose(
    routes: readonly Route[],
    cluster: ListedCluster | undefined,
  ): Promise<[SnapshotSource, ...SnapshotSource[]]> {
    const clusterId = cluster?.id.toString(16);
    const isOwn = (status: MemberStatus): boolean =>
      clusterId === undefined || status.clusterId === clusterId;
    const startMs = performance.now();
    const survey = await surveySources(routes, isOwn, {
      signal: this.#signal,
      stallMs: this.#limit(this.#stallMs),
      confirmMs: this.#limit(2 * CONFIRM_MS) / 2,
    });
    const restores = await findRestores(this.#session, cluster, survey, this.#limit(this.#stallMs));
    // The quorum of a cluster that may have been replaced does not confirm that its data is current.
    if (this.#options.requiresQuorum && survey.sources.some(({ read }) => read !== undefined)) {
      // The time so far scales the wait with the distance. A silent host must leave time for the download.
      const waitMs = this.#limit(4 * Math.max(REPORT_MS_MIN, performance.now() - startMs)) / 4;
      const conflict =
        [...restores.values()][0] ??
        (await findStartingRestore(this.#session, cluster, survey, waitMs));
      if (conflict !== undefined) throw new Error(`nothing was saved, because ${conflict}`);
    }
    const foreign = survey.sources.filter(({ status }) => !isOwn(status));
    for (const { endpoint, status } of foreign) {
      const text =
        restores.get(endpoint) ??
        `${endpoint} belongs to cluster ${status.clusterId}, not to ${clusterId}; list the endpoints of one cluster`;
      if (2 * foreign.length >= this.#session.endpoints.length) throw new Error(text);
      this.#failures.set(endpoint, new SourceError(text));
      this.#options.onWarning(text);
    }
    const [best, ...others] = survey.sources.filter(({ status }) => isOwn(status));
    return [best ?? this.#fail(survey), ...others];
  }

  #fail({ failures }: Survey): never {
    const errors = [...failures.values()];
    const refusal = errors.find((error) => error instanceof EtcdError && !isSourceFailure(error));
    if (refusal !== undefined || this.#session.endpoints.length === 1) throw refusal ?? errors[0];
    const causes = [...this.#failures, ...failures].map((failure) => describeFailure(...failure));
    throw new SourceError(`no member provided a snapshot: ${causes.join("; ")}`);
  }

  /** The last endpoint with a quorum gets several rounds, because it may recover, or have other members behind it. */
  async #tryEndpoint(first: SnapshotSource, isLast: boolean): Promise<DownloadedSnapshot> {
    for (let [source, round] = [first, 1]; ; round++) {
      const limits = { signal: this.#signal, timeoutMs: this.#limit(this.#stallMs) };
      const expectation = await findExpectation(source, limits);
      try {
        return await this.#runRound(source, expectation);
      } catch (error) {
        if (!isLast || round === ROUNDS || !this.#canRetry(error)) throw error;
        const next = await this.#reconnect(source, expectation, error);
        if (next === undefined) throw error;
        this.#requiresQuorum = true;
        source = next;
      }
    }
  }

  /** Resolves to undefined unless the endpoint leads to a quorum, and another round can end differently. */
  async #reconnect(
    { endpoint, status }: SnapshotSource,
    { isBalanced, isDirect }: Expectation,
    error: unknown,
  ): Promise<SnapshotSource | undefined> {
    const mayBeSameMember = isBalanced || mayRecover(error);
    if (error instanceof MixedClustersError || (isDirect && !mayBeSameMember)) return undefined;
    const confirmMs = this.#limit(CONFIRM_MS);
    // A load balancer chooses another member only for a new connection.
    const { sources } = await surveySources(
      [this.#openRoute(endpoint)],
      ({ clusterId, memberId }) =>
        clusterId === status.clusterId && (mayBeSameMember || memberId !== status.memberId),
      { signal: this.#signal, stallMs: confirmMs, confirmMs },
    );
    return sources.find(({ read }) => read !== undefined);
  }

  /** The expectation does not advance within a round, so a member that merely lags under load reaches it. */
  async #runRound(source: SnapshotSource, first: Expectation): Promise<DownloadedSnapshot> {
    for (let [expectation, call] = [first, 1]; ; call++) {
      try {
        return await this.#transfer(source, expectation);
      } catch (error) {
        const isWorthRetry =
          error instanceof StaleError ||
          (first.isBalanced && !(error instanceof MixedClustersError));
        if (!isWorthRetry || !this.#canRetry(error)) throw error;
        if (call >= CALLS_PER_ROUND) {
          if (this.#requiresQuorum || call === 2 * CALLS_PER_ROUND) throw error;
          // Without a quorum, any member's data is better than none.
          expectation = lowerExpectation(first, this.#scanned);
        }
        await pause(RETRY_BACKOFF.delayMs(call % CALLS_PER_ROUND), this.#signal);
      }
    }
  }

  async #transfer(source: SnapshotSource, expectation: Expectation): Promise<DownloadedSnapshot> {
    const { compresses, skipsCorrupt } = this.#options;
    const { endpoint, client } = source;
    const { memberIds, isBalanced } = expectation;
    let skipped = "";
    this.#scanned = undefined;
    const onSkipped = skipsCorrupt === true ? (names: string) => (skipped = names) : undefined;
    await using parts = this.#receive(source, expectation, onSkipped);
    const { done, value: first } = await parts.next();
    if (done === true) throw new SourceError("the member sent an empty snapshot");
    const own = readProvenance(toBuffer(first.blob));
    const record = own ?? expectation.provenance;
    this.#checkRecord(record, source);
    const isPartial = record.isPartial || skipped !== "";
    const provenance = {
      ...record,
      isPartial,
      ...(compresses === true && { isCompressed: true }),
    };
    const fields = { endpoint, client, provenance, memberIds, version: first.version, skipped };
    const received = this.#readChunks(first, parts);
    const chunks = own ? received : this.#checkPosition(received, fields, expectation);
    const totalBytes = first.blob.length + first.remainingBytes;
    return await this.#stage({ chunks, totalBytes, fields }, own === undefined && isBalanced);
  }

  /** Streams one Snapshot call, and fails if the member stalls. Time spent on a slow destination does not count. */
  async *#receive(
    { client, endpoint, failsOver, status }: SnapshotSource,
    { isBalanced }: Expectation,
    onSkipped: ((names: string) => void) | undefined,
  ): AsyncGenerator<SnapshotResponse, void, void> {
    const stalled = new AbortController();
    const startTimer = (ms: number): NodeJS.Timeout => setTimeout(() => stalled.abort(ms), ms);
    // Behind a proxy that chooses a member for each call, only the client can repeat one that went to a silent member.
    const target = failsOver && isBalanced ? undefined : endpoint;
    const timeoutMs = this.#deadline === Infinity ? 0 : this.#limit(Infinity);
    const signal = AbortSignal.any([this.#signal, stalled.signal]);
    // The survey has waited for an election, except on a learner, which serves no linearizable read.
    const allowsUnconfirmed = !(status.isLearner && this.#options.requiresQuorum);
    const options = { timeoutMs, signal, onSkipped, defersBackupRecord: true, allowsUnconfirmed };
    let timer = startTimer(this.#stallMs + status.storeBytes / SCAN_BYTES_PER_MS);
    try {
      for await (const part of client.maintenance.snapshot(target, options)) {
        clearTimeout(timer);
        yield part;
        timer = startTimer(this.#stallMs);
      }
    } catch (error) {
      if (!stalled.signal.aborted) throw error;
      const seconds = Math.round(Number(stalled.signal.reason) / 1000);
      throw new SourceError(
        `the member sent no data for ${seconds}s; check it with ${kvorumctl("doctor")}, or wait longer with --command-timeout`,
      );
    } finally {
      clearTimeout(timer);
    }
  }

  #checkRecord(record: SnapshotProvenance, { endpoint, read, status }: SnapshotSource): void {
    if (record.clusterId !== status.clusterId) throw new MixedClustersError();
    const { requiresQuorum, acceptsRehearsal, acceptsDiskFault } = this.#options;
    if (record.hasDiskFault === true && acceptsDiskFault === true && read === undefined) return;
    if (record.isRehearsal === true && acceptsRehearsal === true) return;
    if (record.isConfirmed || !(record.isRehearsal ? requiresQuorum : this.#requiresQuorum)) return;
    if (record.isRehearsal === true)
      throw new Error(
        `the snapshot of ${endpoint} comes from a rehearsal, so nothing was saved; use the endpoints of the real cluster`,
      );
    // This was the best endpoint, so if it has no quorum, the others have none either.
    this.#canRestart &&= read !== undefined;
    if (read !== undefined) throw new StaleError(describeStale(endpoint));
    const save = kvorumctl("snapshot save", ["FILE"], { "require-quorum": "false" });
    throw new StaleError(`${describeStale(endpoint)}, and if the quorum is lost, run ${save}`);
  }

  async *#readChunks(
    first: SnapshotResponse,
    rest: AsyncIterable<SnapshotResponse>,
  ): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for (const parts of [[first], rest]) {
      for await (const { blob, remainingBytes } of parts) {
        bytes += blob.length;
        yield blob;
        this.#options.onProgress(bytes, bytes + remainingBytes);
      }
    }
  }

  /** Throws after the last chunk, and so before the digest is written. */
  async *#checkPosition(
    chunks: AsyncIterable<Uint8Array>,
    { endpoint, provenance }: Incoming["fields"],
    expectation: Expectation,
  ): AsyncGenerator<Uint8Array> {
    const scanner = await withOffline((offline) => offline.createPositionScanner());
    for await (const chunk of chunks) {
      scanner.add(chunk);
      yield chunk;
    }
    const position = scanner.finish();
    this.#scanned = position;
    if (meetsExpectation(position, provenance, expectation)) return;
    throw new StaleError(`${describeStale(endpoint)}, or list the members' own addresses`);
  }

  /** Takes a temporary copy first if `amend` needs one, or if a stream might otherwise receive a stale snapshot. */
  async #stage(incoming: Incoming, mayBeStale: boolean): Promise<DownloadedSnapshot> {
    const { amend, canRestart, openSpool } = this.#options;
    const { provenance } = incoming.fields;
    let amended = amend ? await amend(provenance) : provenance;
    const needsCopy = amended === undefined || (mayBeStale && !canRestart);
    await using spool = needsCopy ? await openSpool?.(incoming.totalBytes) : undefined;
    if (spool === undefined) return await this.#store(incoming, amended ?? provenance);
    for await (const chunk of incoming.chunks) await spool.append(chunk);
    amended ??= await amend?.(provenance, spool.path);
    return await this.#store({ ...incoming, chunks: readSpool(spool) }, amended ?? provenance);
  }

  async #store(
    { chunks, totalBytes, fields }: Incoming,
    provenance: SnapshotProvenance,
  ): Promise<DownloadedSnapshot> {
    const { open, beforeCommit, canRestart } = this.#options;
    const destination = await open(provenance, fields.endpoint, totalBytes);
    const writer = new SnapshotWriter(destination, provenance);
    try {
      for await (const chunk of chunks) await writer.write(chunk, totalBytes);
      await writer.finish();
      const snapshot = {
        ...fields,
        provenance,
        index: Math.max(provenance.index, this.#scanned?.index ?? 0),
        bytes: writer.size,
        storedBytes: writer.storedBytes,
      };
      await beforeCommit(snapshot);
      await destination.commit();
      return snapshot;
    } finally {
      writer.abort();
      // A stream can still change to another member if the writer has held everything back.
      this.#canRestart = canRestart || writer.storedBytes === 0;
      await destination.close();
    }
  }
}

export function downloadSnapshot(
  session: DownloadSession,
  options: DownloadOptions,
): Promise<DownloadedSnapshot> {
  return new Download(session, options).run();
}
