/** Downloads a snapshot from the best member, and from the next one if that fails. */
import { CallError, UnreachableError } from "@kvorum/client";
import {
  EtcdError,
  GrpcCode,
  readProvenance,
  type SnapshotProvenance,
  type SnapshotResponse,
} from "@kvorum/proto";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import { formatError } from "../../../format-error.ts";
import type { Session } from "../../../session/session.ts";
import { DigestError } from "../snapshot-digest.ts";
import { type SnapshotSource, type Survey, surveySources } from "./choose-source.ts";
import { type SnapshotDestination, SnapshotWriter } from "./snapshot-writer.ts";

export interface DownloadedSnapshot {
  readonly endpoint: string;
  readonly provenance: SnapshotProvenance;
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
  readonly open: (provenance: SnapshotProvenance, endpoint: string) => Promise<SnapshotDestination>;
  /** Runs between the verification and the commit, which it prevents by rejecting. */
  readonly beforeCommit: (snapshot: DownloadedSnapshot) => Promise<void>;
  /** False for a stream, which cannot take back what it has sent. */
  readonly canRestart: boolean;
  readonly requiresQuorum: boolean;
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

const STALL_MS = 30_000;
const CONFIRM_MS = 5000;
/** A member may read its whole store before the first chunk, and is assumed to do so at least this fast. */
const SCAN_BYTES_PER_MS = 10_000;
/** The other members would reject the caller too. */
const CALLER_ERRORS: readonly number[] = [
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
  GrpcCode.InvalidArgument,
];

/** A failure of one member, which another may not share. */
export class SourceError extends Error {
  override readonly name = "SourceError";
}

export function isSourceFailure(error: unknown): boolean {
  if (error instanceof EtcdError) return !CALLER_ERRORS.includes(error.code);
  return error instanceof SourceError || error instanceof DigestError;
}

function describeFailure(endpoint: string, error: unknown): string {
  const { cause } = error as Error;
  if (cause instanceof UnreachableError) return cause.message;
  const fault = error instanceof CallError ? error.faults[0]?.text : undefined;
  return `${endpoint}: ${fault ?? formatError(error)}`;
}

/** Combines the member's own record, if it writes one, with the result of the survey. */
function findProvenance(head: Uint8Array, surveyed: SnapshotProvenance): SnapshotProvenance {
  const own = readProvenance(Buffer.from(head));
  if (own === undefined) return surveyed;
  if (own.clusterId !== surveyed.clusterId) {
    throw new SourceError("the endpoint leads to several clusters; use a member's own address");
  }
  // A load balancer may have sent the read and the snapshot to different members.
  const hasRead = surveyed.isConfirmed && own.memberId === surveyed.memberId;
  return { ...own, isConfirmed: own.isConfirmed || hasRead };
}

class Download {
  readonly #session: Pick<Session, "client" | "endpoints">;
  readonly #options: DownloadOptions;
  readonly #signal: AbortSignal;
  readonly #deadline: number;
  readonly #stallMs: number;
  /** The endpoints that are not tried again. */
  readonly #failures = new Map<string, unknown>();
  #requiresQuorum: boolean;
  #canRestart = true;

  constructor(session: Pick<Session, "client" | "endpoints">, options: DownloadOptions) {
    const { timeoutMs, stallMs = STALL_MS } = options;
    this.#session = session;
    this.#options = options;
    this.#signal = options.signal ?? new AbortController().signal;
    this.#deadline = performance.now() + (timeoutMs ?? Infinity);
    this.#stallMs = Math.max(stallMs, (timeoutMs ?? 0) / session.endpoints.length);
    this.#requiresQuorum = options.requiresQuorum;
  }

  async run(): Promise<DownloadedSnapshot> {
    const clusterId = await this.#findClusterId();
    for (;;) {
      const source = await this.#choose(clusterId);
      // The cluster has a quorum, so a member without one has old data.
      this.#requiresQuorum ||= source.provenance.isConfirmed;
      try {
        return await this.#transfer(source);
      } catch (error) {
        this.#failures.set(source.endpoint, error);
        const isOver = this.#signal.aborted || performance.now() >= this.#deadline;
        if (isOver || !this.#canRestart || !isSourceFailure(error)) throw error;
        if (this.#untried().length === 0) throw error;
        const failure = describeFailure(source.endpoint, error);
        this.#options.onWarning(`${failure}; trying another member`);
      }
    }
  }

  #untried(): string[] {
    return this.#session.endpoints.filter((endpoint) => !this.#failures.has(endpoint));
  }

  #limit(ms: number): number {
    return Math.max(1, Math.min(ms, this.#deadline - performance.now()));
  }

  /** Asks the client, because calls to a named endpoint bypass its check of the cluster. */
  async #findClusterId(): Promise<string | undefined> {
    const { client, endpoints } = this.#session;
    if (endpoints.length === 1) return undefined;
    const options = { signal: this.#signal, timeoutMs: this.#limit(this.#stallMs) };
    const { header } = await client.cluster.memberList({ ...options, linearizable: false });
    return header?.clusterId.toString(16);
  }

  async #choose(clusterId: string | undefined): Promise<SnapshotSource> {
    const isOwn = ({ provenance }: SnapshotSource): boolean =>
      clusterId === undefined || provenance.clusterId === clusterId;
    const survey = await surveySources(this.#session.client, this.#untried(), isOwn, {
      signal: this.#signal,
      stallMs: this.#limit(this.#stallMs),
      confirmMs: this.#limit(2 * CONFIRM_MS) / 2,
    });
    const foreign = survey.sources.filter((source) => !isOwn(source));
    for (const { endpoint, provenance } of foreign) {
      const text = `${endpoint} belongs to cluster ${provenance.clusterId}, not to ${clusterId}; list the endpoints of one cluster`;
      if (2 * foreign.length >= this.#session.endpoints.length) throw new Error(text);
      this.#failures.set(endpoint, new SourceError(text));
      this.#options.onWarning(text);
    }
    return survey.sources.find(isOwn) ?? this.#fail(survey);
  }

  #fail({ failures }: Survey): never {
    const errors = [...failures.values()];
    const refusal = errors.find((error) => error instanceof EtcdError && !isSourceFailure(error));
    if (refusal !== undefined || this.#session.endpoints.length === 1) throw refusal ?? errors[0];
    const causes = [...this.#failures, ...failures].map((failure) => describeFailure(...failure));
    throw new SourceError(`no member provided a snapshot: ${causes.join("; ")}`);
  }

  async #transfer(source: SnapshotSource): Promise<DownloadedSnapshot> {
    const { open, beforeCommit, canRestart, onProgress } = this.#options;
    const { endpoint } = source;
    let skipped = "";
    const parts = this.#receive(source, (names) => (skipped = names));
    let destination: SnapshotDestination | undefined;
    try {
      let next = await parts.next();
      if (next.done === true) throw new SourceError("the member sent an empty snapshot");
      const { blob, version } = next.value;
      const provenance = {
        ...findProvenance(blob, source.provenance),
        isPartial: skipped !== "",
        ...(this.#options.compresses === true && { isCompressed: true }),
      };
      if (this.#requiresQuorum && !provenance.isConfirmed) {
        // This was the best member, so the others have no quorum either.
        this.#canRestart &&= source.provenance.isConfirmed;
        throw new SourceError(
          `no quorum confirmed that ${endpoint} has the latest writes, so nothing was saved; check ${kvorumctl("status")}`,
        );
      }
      this.#canRestart = canRestart;
      destination = await open(provenance, endpoint);
      const writer = new SnapshotWriter(destination, provenance);
      for (; next.done !== true; next = await parts.next()) {
        const totalBytes = writer.size + next.value.blob.length + next.value.remainingBytes;
        await writer.write(next.value.blob, totalBytes);
        onProgress(writer.size, totalBytes);
      }
      await writer.finish();
      const snapshot = {
        endpoint,
        provenance,
        bytes: writer.size,
        storedBytes: writer.storedBytes,
        version,
        skipped,
      };
      await beforeCommit(snapshot);
      await destination.commit();
      return snapshot;
    } finally {
      await parts.return();
      await destination?.close();
    }
  }

  /** Only the time spent waiting for the member counts as a stall, not that spent on a slow destination. */
  async *#receive(
    { endpoint, storeBytes }: SnapshotSource,
    onSkipped: (names: string) => void,
  ): AsyncGenerator<SnapshotResponse, void, void> {
    const stalled = new AbortController();
    const startTimer = (ms: number): NodeJS.Timeout => setTimeout(() => stalled.abort(ms), ms);
    let timer = startTimer(this.#stallMs + storeBytes / SCAN_BYTES_PER_MS);
    try {
      for await (const part of this.#session.client.maintenance.snapshot(endpoint, {
        timeoutMs: this.#deadline === Infinity ? 0 : this.#limit(Infinity),
        signal: AbortSignal.any([this.#signal, stalled.signal]),
        onSkipped: this.#options.skipsCorrupt === true ? onSkipped : undefined,
      })) {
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
}

export function downloadSnapshot(
  session: Pick<Session, "client" | "endpoints">,
  options: DownloadOptions,
): Promise<DownloadedSnapshot> {
  return new Download(session, options).run();
}
