/**
 * Sends RPCs and returns their results or failures as observations. An RPC is aborted as soon as its endpoints are
 * known to be unreachable.
 */
import { setMaxListeners } from "node:events";
import {
  type CallOptions,
  type Client,
  type NoLeaderError,
  UnreachableError,
} from "@kvorum/client";
import {
  EtcdError,
  EtcdErrors,
  hasStatus,
  type MemberDetails,
  type StatusResponse,
} from "@kvorum/proto";
import { connectionAdvice } from "../session/causes.ts";
import type { Session } from "../session/session.ts";
import { summarizeError } from "../session/error-summary.ts";
import type { Observation, Missing } from "./observations.ts";

/** The reason for a probe that timed out. */
export const NO_RESPONSE = "no response";
export const AUTHENTICATE_ADVICE = "authenticate as a user with the root role: --user=root";

export interface StatusView {
  readonly endpoint: string;
  readonly status: Observation<StatusResponse>;
  readonly about: MemberDetails | undefined;
}

interface PendingProbe {
  readonly endpoints: readonly string[];
  readonly abort: AbortController;
  cause?: UnreachableError;
}

export class Prober {
  readonly #session: Session;
  readonly #client: Client;
  readonly #pending = new Set<PendingProbe>();

  constructor(session: Session) {
    this.#session = session;
    this.#client = session.createExtraClient({ onWait: (cause) => this.#onWait(cause) });
  }

  /** Probes one endpoint, or any configured endpoint if `endpoint` is undefined. */
  async probe<T>(
    endpoint: string | undefined,
    send: (client: Client, options: CallOptions) => Promise<T>,
    cancel?: AbortSignal,
  ): Promise<Observation<T>> {
    const endpoints = endpoint === undefined ? this.#session.endpoints : [endpoint];
    const call: PendingProbe = { endpoints, abort: new AbortController() };
    // One observation may take many RPCs, which all listen to this signal.
    setMaxListeners(0, call.abort.signal);
    cancel?.addEventListener("abort", () => call.abort.abort(), { once: true });
    if (cancel?.aborted === true) call.abort.abort();
    this.#pending.add(call);
    try {
      const { signal } = call.abort;
      const value = await this.#session.call((options) =>
        send(this.#client, { ...options, signal, endpoint }),
      );
      return { value };
    } catch (error) {
      return toMissing(call.cause ?? error, endpoint);
    } finally {
      this.#pending.delete(call);
    }
  }

  async requestStatus(
    endpoint: string,
    cancel?: AbortSignal,
    timeoutMs?: number,
  ): Promise<StatusView> {
    let about: MemberDetails | undefined;
    const own = {
      ...(timeoutMs !== undefined && { timeoutMs }),
      onAbout: (details: MemberDetails) => (about = details),
    };
    const status = await this.probe(
      endpoint,
      (client, options) => client.maintenance.status(endpoint, { ...options, ...own }),
      cancel,
    );
    return { endpoint, status, about: "value" in status ? about : undefined };
  }

  /**
   * Aborts probes whose endpoints are all unreachable. The client would wait for a reconnect, but a probe
   * reports the current state.
   */
  #onWait(cause: UnreachableError | NoLeaderError | undefined): void {
    if (!(cause instanceof UnreachableError)) return;
    const failed = new Set(cause.failures.map(({ endpoint }) => endpoint));
    for (const call of this.#pending) {
      if (!call.endpoints.every((endpoint) => failed.has(endpoint))) continue;
      call.cause = cause;
      call.abort.abort();
    }
  }
}

/**
 * Converts an error to a missing observation. Omits the address if a single endpoint was probed, because the
 * report already shows it.
 */
function toMissing(error: unknown, endpoint: string | undefined): Missing {
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  const failure =
    cause instanceof UnreachableError
      ? cause.failures.find((item) => item.endpoint === endpoint)
      : undefined;
  // The failure may be that of another endpoint, which was to issue the token.
  if (failure !== undefined) {
    return {
      missing: failure.text,
      advice: connectionAdvice(failure.reason, failure.text),
      ...(failure.reason === "connectionRefused" && { isRefused: true }),
    };
  }
  if (!(error instanceof EtcdError)) return { missing: summarizeError(error) };
  if (error.is(EtcdErrors.contextDeadlineExceeded)) return { missing: NO_RESPONSE };
  const isDenied = hasStatus(error, EtcdErrors.userEmpty, EtcdErrors.permissionDenied);
  return {
    missing: summarizeError(error),
    advice: isDenied ? AUTHENTICATE_ADVICE : undefined,
  };
}
