import {
  Cluster,
  EtcdError,
  Maintenance,
  type Member,
  type MethodDefinition,
  type StatusResponse,
} from "@kvorum/proto";
import { NoLeaderError } from "../diagnostics/errors.ts";
import type { CallOptions, TransportOptions } from "./options.ts";
import { mayLackLeader } from "./retry.ts";

/** After this time, the reason for a slow answer may be a missing leader. */
const SLOW_ANSWER_MS = 1500;
const ANSWER_MS = 500;

export type Ask = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Partial<Request>,
  options: CallOptions,
) => Promise<Response>;

/** Checks if the cluster lacks a leader when an answer is slow or a call fails. */
export class LeaderCheck {
  readonly #onWait: TransportOptions["onWait"];
  readonly #endpoints: () => readonly string[];
  readonly #ask: Ask;
  #search: Promise<NoLeaderError | undefined> | undefined;

  constructor({ onWait }: TransportOptions, endpoints: () => readonly string[], ask: Ask) {
    this.#onWait = onWait;
    this.#endpoints = endpoints;
    this.#ask = ask;
  }

  /** Makes a call. If it fails because there is no leader, its error has a `NoLeaderError` as cause. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    const stopNotice = this.#noticeSlowAnswer();
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof EtcdError) || !mayLackLeader(error)) throw error;
      const cause = await this.#findNoLeader();
      throw cause === undefined ? error : new EtcdError(error.code, error.message, { cause });
    } finally {
      stopNotice();
    }
  }

  /** Calls that fail together share one search. */
  #findNoLeader(): Promise<NoLeaderError | undefined> {
    this.#search ??= findNoLeader(this.#endpoints(), this.#ask).finally(() => {
      this.#search = undefined;
    });
    return this.#search;
  }

  /**
   * Calls `onWait` when the answer is slow because there is no leader. Returns a function that ends the
   * notice.
   */
  #noticeSlowAnswer(): () => void {
    const onWait = this.#onWait;
    if (onWait === undefined) return () => undefined;
    let isOver = false;
    const look = async (): Promise<void> => {
      const cause = await this.#findNoLeader();
      if (cause !== undefined && !isOver) onWait(cause);
    };
    const timer = setTimeout(() => void look(), SLOW_ANSWER_MS).unref();
    return () => {
      isOver = true;
      clearTimeout(timer);
      onWait(undefined);
    };
  }
}

/** The status of the member at an endpoint; undefined when it does not answer. */
function statusAt(endpoint: string, ask: Ask): Promise<StatusResponse | undefined> {
  const status = ask(Maintenance.status, {}, { endpoint, timeoutMs: ANSWER_MS });
  return status.catch(() => undefined);
}

async function statusesAt(endpoints: readonly string[], ask: Ask): Promise<StatusResponse[]> {
  const statuses = await Promise.all(endpoints.map((endpoint) => statusAt(endpoint, ask)));
  return statuses.filter((status) => status !== undefined);
}

/** The voting members, from any member's local state, because without a leader no read can be confirmed. */
async function votersAt(endpoints: readonly string[], ask: Ask): Promise<readonly Member[]> {
  const lists = endpoints.map((endpoint) =>
    ask(Cluster.memberList, { linearizable: false }, { endpoint, timeoutMs: ANSWER_MS }),
  );
  const { members } = await Promise.any(lists);
  return members.filter(({ isLearner }) => !isLearner);
}

/** Resolves to undefined when there is a leader, or when no member answers. Never rejects. */
async function findNoLeader(
  endpoints: readonly string[],
  ask: Ask,
): Promise<NoLeaderError | undefined> {
  const statuses = await statusesAt(endpoints, ask);
  if (statuses.length === 0 || statuses.some(({ leader }) => leader !== 0n)) return undefined;
  const voters = await votersAt(endpoints, ask).catch(() => []);
  if (voters.length === 0) return undefined;
  const answering = new Set(statuses.map(({ header }) => header?.memberId));
  const others = voters.filter(({ ID }) => !answering.has(ID));
  const found = await Promise.all(others.map(({ clientURLs }) => statusesAt(clientURLs, ask)));
  const missing = others.filter((_, index) => found[index]?.length === 0);
  const names = missing.map(({ name, clientURLs }) => name || clientURLs.join(" "));
  return new NoLeaderError(voters.length, names.toSorted());
}
