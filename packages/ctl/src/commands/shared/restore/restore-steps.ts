/** The client's side of the live restore protocol. Every step is idempotent, and only `commit` changes the cluster. */
import { randomBytes } from "node:crypto";
import { type CallOptions, type RetryLimits, retryTransient } from "@kvorum/client";
import {
  isTransient,
  PipelineWindow,
  type RestoreChunk,
  type RestoreCommit,
  type RestoreRequest,
  type RestoreResponse,
  RestoreResponse_Phase as Phase,
} from "@kvorum/proto";
import { addConnectionFlags } from "../../../advice/member-advice.ts";
import { commandError, CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { formatError } from "../../../format-error.ts";
import { FASTEST_POLL_MS, pause } from "../../../io/pause.ts";

export interface Upload {
  readonly totalBytes: number;
  /** A snapshot file that ends with its digest. */
  readonly chunks: AsyncIterable<Buffer>;
}

export type SendStep = (
  request: Partial<RestoreRequest>,
  options: CallOptions,
) => Promise<RestoreResponse>;

export const STEP_LIMIT_MS = 300_000;
/** The user is waiting for the command to exit, and the members discard an abandoned restore anyway. */
const ABORT_LIMIT_MS = 10_000;
const CHUNKS_IN_FLIGHT = { min: 4, max: 128 };
/** The cluster aborts a prepared restore after an hour without a step. */
const RENEW_MS = 10 * 60_000;
/** A member that cannot report its free space notices a low disk only once a second, with as little as 16 MiB left. */
const UNMEASURED_BYTES_PER_MS = (4 * 1024 * 1024) / 1000;

/** The commit may or may not have been applied. */
export class UnknownOutcomeError extends CtlError {
  override readonly name = "UnknownOutcomeError";
}

/** Yields buffers of exactly `size` bytes, except for the last. */
async function* rechunk(chunks: AsyncIterable<Buffer>, size: number): AsyncGenerator<Buffer> {
  let [buffer, filled] = [Buffer.allocUnsafe(size), 0];
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length;) {
      const copied = chunk.copy(buffer, filled, offset);
      offset += copied;
      filled += copied;
      if (filled < size) continue;
      yield buffer;
      [buffer, filled] = [Buffer.allocUnsafe(size), 0];
    }
  }
  if (filled > 0) yield buffer.subarray(0, filled);
}

export class RestoreSteps {
  readonly #id = randomBytes(8).toString("hex");
  readonly #send: SendStep;
  readonly #signal: AbortSignal;
  /** The cluster's revision in the last response to a step that is in progress. */
  #revision = 0;
  /** Settles after the last chunk that is waiting to be sent again. */
  #retries: Promise<unknown> = Promise.resolve();

  /** `signal` interrupts every step except `abort`. */
  constructor(send: SendStep, signal: AbortSignal) {
    this.#send = send;
    this.#signal = signal;
  }

  get clusterRevision(): number {
    return this.#revision;
  }

  async upload({ totalBytes, chunks }: Upload, onProgress: (bytes: number) => void): Promise<void> {
    const { chunkBytes, space } = await this.#step({ begin: { totalBytes, chunkBytes: 0 } });
    const isPaced = space === undefined || space.unmeasuredMemberIds.length > 0;
    const inFlight: Promise<void>[] = [];
    const window = new PipelineWindow(CHUNKS_IN_FLIGHT.min, CHUNKS_IN_FLIGHT.max);
    let [number, sentBytes] = [0, 0];
    for await (const data of rechunk(chunks, chunkBytes)) {
      const startMs = performance.now();
      const sending = this.#sendChunk({ number, data }).then(() => {
        window.onResponse(performance.now() - startMs);
        sentBytes += data.length;
        onProgress(sentBytes);
      });
      number++;
      // A failure is thrown when its chunk is the oldest, unless an earlier one has ended the upload.
      sending.catch(() => undefined);
      inFlight.push(sending);
      while (inFlight.length >= window.size) await inFlight.shift();
      if (isPaced) await pause(data.length / UNMEASURED_BYTES_PER_MS);
    }
    await Promise.all(inFlight);
  }

  /** Keeps the cluster from discarding the uploaded restore as abandoned, however long `work` takes. */
  async renewDuring<T>(work: () => Promise<T>): Promise<T> {
    // The next step reports a failure.
    const renew = (): void => void this.#step({ prepare: true }).catch(() => undefined);
    const timer = setInterval(renew, RENEW_MS);
    return work().finally(() => clearInterval(timer));
  }

  /** Resolves once every running member has built its store. */
  async prepare(
    nameOf: (id: bigint) => string,
    onPending: (names: string[]) => void,
  ): Promise<void> {
    for (let state = await this.#step({ prepare: true }); ; state = await this.#step({})) {
      const { prepared, pendingMemberIds } = state;
      const failed = prepared.find(({ error }) => error !== "");
      if (failed !== undefined) {
        const text = `member ${nameOf(failed.memberId)} cannot prepare the restore: ${addConnectionFlags(failed.error)}`;
        throw commandError(text);
      }
      if (pendingMemberIds.length === 0 && prepared.length > 0) return;
      onPending(pendingMemberIds.map(nameOf));
      await pause(FASTEST_POLL_MS, this.#signal);
    }
  }

  /**
   * Resolves if the restore is committed. Rejects with `UnknownOutcomeError` if that cannot be determined, and with any
   * other error only if it is certain never to be committed.
   */
  async commit(commit: RestoreCommit): Promise<RestoreResponse> {
    const bumped = Math.max(this.#revision, commit.revisionMin) + commit.bump;
    let failure: unknown;
    try {
      const state = await this.#step({ commit }, Infinity);
      if (state.phase === Phase.COMMITTED) return state;
      failure = commandError("the cluster did not commit the restore");
    } catch (error) {
      failure = error;
    }
    // An earlier attempt may still be in the log. An abort is ordered with it, so its response is final.
    const state = await this.abort().catch((error: unknown) => {
      const reason = this.#signal.aborted ? "interrupted" : formatError(error);
      const check = `if it was, "endpoint status -w json" shows a revision of at least ${bumped}`;
      const text = `${reason}; it is unknown whether the restore was committed; ${check}`;
      const code = this.#signal.aborted ? ExitCode.interrupted : ExitCode.error;
      throw new UnknownOutcomeError(code, text, { cause: error });
    });
    if (state.phase === Phase.COMMITTED) return state;
    // The cluster remembers only the last commit, so a later restore can hide this one.
    if ((state.header?.revision ?? 0) >= bumped) {
      const text =
        "the cluster has changed and no longer knows this restore, so it is unknown whether it was committed";
      throw new UnknownOutcomeError(ExitCode.error, text);
    }
    throw failure;
  }

  /** Has no effect on a committed restore. */
  abort(): Promise<RestoreResponse> {
    return this.#request({ abort: true }, { timeoutMs: ABORT_LIMIT_MS });
  }

  /**
   * Retries one chunk at a time. A chunk that timed out usually stays in the leader's log, so resending a whole window
   * would add more than a slow cluster can commit before the next timeout.
   */
  async #sendChunk(chunk: RestoreChunk): Promise<void> {
    try {
      this.#accept(await this.#send({ id: this.#id, chunk }, { signal: this.#signal }));
    } catch (error) {
      if (!isTransient(error, "overloaded")) throw error;
      this.#retries = this.#retries.then(() => this.#step({ chunk }));
      await this.#retries;
    }
  }

  async #step(step: Partial<RestoreRequest>, timeoutMs = STEP_LIMIT_MS): Promise<RestoreResponse> {
    return this.#accept(await this.#request(step, { timeoutMs, signal: this.#signal }));
  }

  /** Throws if the cluster no longer has this restore. */
  #accept(state: RestoreResponse): RestoreResponse {
    if (state.phase !== Phase.NONE) {
      this.#revision = state.header?.revision ?? 0;
      return state;
    }
    const text =
      state.abortReason === ""
        ? "the cluster discarded the restore, because another one began, it was idle for too long, or a disk was nearly full"
        : `the cluster aborted the restore: ${state.abortReason}`;
    throw commandError(text);
  }

  #request(step: Partial<RestoreRequest>, limits: RetryLimits): Promise<RestoreResponse> {
    const { signal } = limits;
    const send = (): Promise<RestoreResponse> => this.#send({ id: this.#id, ...step }, { signal });
    return retryTransient(limits, send, "overloaded");
  }
}
