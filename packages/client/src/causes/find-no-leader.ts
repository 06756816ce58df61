/**
 * Finds out if a cluster lacks a leader, and which members do not answer. Loaded only after a failed or
 * slow call.
 */
import {
  Cluster,
  Maintenance,
  type Member,
  type MethodDefinition,
  type StatusResponse,
} from "@kvorum/proto";
import type { CallOptions } from "../transport/options.ts";
import { NoLeaderError } from "./no-leader-error.ts";

const ANSWER_MS = 500;

export type Ask = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Partial<Request>,
  options: CallOptions,
) => Promise<Response>;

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
export async function findNoLeader(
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
