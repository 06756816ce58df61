import {
  canonicalCode,
  Cluster,
  EtcdError,
  GrpcCode,
  Maintenance,
  type Member,
  type MethodDefinition,
  type StatusResponse,
} from "@kvorum/proto";
import { CallError, NoLeaderError, UnreachableError } from "../diagnostics/errors.ts";
import { parseEndpoint } from "../net/endpoint.ts";
import type { CallOptions, TransportOptions } from "../transport/options.ts";

/** A response slower than this triggers a check for a missing leader. */
const SLOW_RESPONSE_MS = 1500;
const STATUS_TIMEOUT_MS = 500;
/** The timeout once a member has accepted a connection, so that a distant member is not reported as down. */
const CONNECTED_TIMEOUT_MS = 1500;

export type Invoke = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Partial<Request>,
  options: CallOptions,
) => Promise<Response>;

/** Checks whether the cluster has a leader when a call is slow or fails. */
export class LeaderCheck {
  readonly #onWait: TransportOptions["onWait"];
  readonly #endpoints: () => readonly string[];
  readonly #invoke: Invoke;
  #pending: Promise<NoLeaderError | undefined> | undefined;

  constructor({ onWait }: TransportOptions, endpoints: () => readonly string[], invoke: Invoke) {
    this.#onWait = onWait;
    this.#endpoints = endpoints;
    this.#invoke = invoke;
  }

  /** Runs `call`. If it fails because there is no leader, the error's cause is a `NoLeaderError`. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    const stopReporting = this.#reportSlowResponse();
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof CallError) || !suggestsNoLeader(error)) throw error;
      const cause = await this.#diagnoseLeaderLoss();
      throw cause === undefined ? error : new CallError(error, error, cause);
    } finally {
      stopReporting();
    }
  }

  /** Concurrent failures share one check. */
  #diagnoseLeaderLoss(): Promise<NoLeaderError | undefined> {
    this.#pending ??= diagnoseLeaderLoss(this.#endpoints(), this.#invoke).finally(() => {
      this.#pending = undefined;
    });
    return this.#pending;
  }

  /**
   * Calls `onWait` if the response is slow because there is no leader. Returns a function to call when the RPC
   * completes, which calls `onWait(undefined)`.
   */
  #reportSlowResponse(): () => void {
    const onWait = this.#onWait;
    if (onWait === undefined) return () => undefined;
    let isDone = false;
    const check = async (): Promise<void> => {
      const cause = await this.#diagnoseLeaderLoss();
      if (cause !== undefined && !isDone) onWait(cause);
    };
    const timer = setTimeout(() => void check(), SLOW_RESPONSE_MS).unref();
    return () => {
      isDone = true;
      clearTimeout(timer);
      onWait(undefined);
    };
  }
}

/** A missing leader could explain the error if a member was reached, but the call timed out or got Unavailable. */
function suggestsNoLeader(error: EtcdError): boolean {
  const code = canonicalCode(error);
  const isUnserved = code === GrpcCode.DeadlineExceeded || code === GrpcCode.Unavailable;
  return isUnserved && !(error.cause instanceof UnreachableError);
}

/** Resolves to undefined if the member does not respond. */
function fetchStatus(endpoint: string, invoke: Invoke): Promise<StatusResponse | undefined> {
  const request = (timeoutMs: number) => invoke(Maintenance.status, {}, { endpoint, timeoutMs });
  return request(STATUS_TIMEOUT_MS)
    .catch((error: unknown) => (isSlow(error) ? request(CONNECTED_TIMEOUT_MS) : undefined))
    .catch(() => undefined);
}

function isSlow(error: unknown): boolean {
  if (!(error instanceof EtcdError) || error.cause instanceof UnreachableError) return false;
  return error.code === GrpcCode.DeadlineExceeded;
}

async function fetchStatuses(
  endpoints: readonly string[],
  invoke: Invoke,
): Promise<StatusResponse[]> {
  const statuses = await Promise.all(endpoints.map((endpoint) => fetchStatus(endpoint, invoke)));
  return statuses.filter((status) => status !== undefined);
}

/** Lists the voters with a serializable read, because a linearizable read needs a leader. */
async function fetchVoters(
  endpoints: readonly string[],
  invoke: Invoke,
): Promise<readonly Member[]> {
  const lists = endpoints.map((endpoint) =>
    invoke(
      Cluster.memberList,
      { linearizable: false },
      { endpoint, timeoutMs: CONNECTED_TIMEOUT_MS },
    ),
  );
  const { members } = await Promise.any(lists);
  return members.filter(({ isLearner }) => !isLearner);
}

/** Resolves to undefined if there is a leader or if no member responds. Never rejects. */
async function diagnoseLeaderLoss(
  endpoints: readonly string[],
  invoke: Invoke,
): Promise<NoLeaderError | undefined> {
  const statuses = await fetchStatuses(endpoints, invoke);
  if (statuses.length === 0 || statuses.some(({ leader }) => leader !== 0n)) return undefined;
  const voters = await fetchVoters(endpoints, invoke).catch(() => []);
  if (voters.length === 0) return undefined;
  const responding = new Set(statuses.map(({ header }) => header?.memberId));
  const others = voters.filter(({ ID }) => !responding.has(ID));
  const found = await Promise.all(
    others.map(({ clientURLs }) => fetchStatuses(clientURLs, invoke)),
  );
  const missing = others.filter((_, index) => found[index]?.length === 0);
  const names = missing.map(
    ({ name, clientURLs, peerURLs }) => name || clientURLs.join(" ") || peerURLs.join(" "),
  );
  const led = others.filter((_, index) => found[index]?.some(({ leader }) => leader !== 0n));
  const urls = led.flatMap(({ clientURLs }) => clientURLs).toSorted();
  const targetOf = (endpoint: string): string => parseEndpoint(endpoint, false).target;
  // One of the endpoints has a leader after all, and was only slow to say so.
  if (urls.some((url) => endpoints.map(targetOf).includes(targetOf(url)))) return undefined;
  const remedy = `the leader is out of reach from ${endpoints.join(", ")}; add the endpoints ${urls.join(",")}`;
  return new NoLeaderError(voters.length, names.toSorted(), led.length > 0 ? remedy : undefined);
}
