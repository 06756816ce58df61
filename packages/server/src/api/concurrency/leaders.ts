import {
  EtcdError,
  EtcdErrors,
  Event_EventType,
  type KeyValue,
  queueHead,
  queuePrefix,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import type { KvPort, MemberPort } from "../../member/ports.ts";
import { watchKeys } from "./watch-keys.ts";

/** The revision argument that selects the latest revision. */
const LATEST = 0;

/** A leader's key and the store revision at which it was observed. */
export interface ObservedLeader {
  readonly revision: number;
  readonly kv: KeyValue;
}

/** The head of the queue at a given revision. */
interface QueueHead {
  readonly at: number;
  readonly revision: number;
  readonly leader: KeyValue | undefined;
}

/** Returns the election's leader, or undefined if there are no candidates. Propagates read errors. */
export async function findLeader(
  member: KvPort,
  name: Uint8Array,
): Promise<ObservedLeader | undefined> {
  const { revision, leader } = await readHead(member, queuePrefix(name), LATEST);
  return leader && { revision, kv: leader };
}

/**
 * Yields the current leader's key, then every value of every leader in order, until aborted. The next leader
 * is looked up at the revision at which the previous one's key was deleted. Revisions are skipped only if
 * they are compacted before they can be sent. Propagates read errors.
 */
export async function* observeLeader(
  member: MemberPort,
  name: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<ObservedLeader, void, void> {
  const prefix = queuePrefix(name);
  let at = LATEST;
  while (!signal.aborted) {
    const head = await readHead(member, prefix, at);
    if (head.leader !== undefined) yield { revision: head.revision, kv: head.leader };
    at = yield* followLeader(member, prefix, head, signal);
  }
}

/** Historical revisions use a serializable read. Falls back to the latest revision if `at` is compacted. */
async function readHead(member: KvPort, prefix: Uint8Array, at: number): Promise<QueueHead> {
  const requestRange = { ...queueHead(prefix), revision: at, serializable: at !== LATEST };
  const success = [RequestOp.create({ requestRange })];
  try {
    const { header, responses } = await member.txn(TxnRequest.create({ success }));
    const revision = header?.revision ?? 0;
    return { at: at || revision, revision, leader: responses[0]?.responseRange?.kvs[0] };
  } catch (error) {
    const isCompacted = error instanceof EtcdError && error.is(EtcdErrors.compacted);
    if (at === LATEST || !isCompacted) throw error;
    return readHead(member, prefix, LATEST);
  }
}

/** Yields updates to the leader's value. Returns the revision at which the leader may have changed. */
async function* followLeader(
  member: MemberPort,
  prefix: Uint8Array,
  { at, leader }: QueueHead,
  signal: AbortSignal,
): AsyncGenerator<ObservedLeader, number, void> {
  const { key, rangeEnd } = queueHead(prefix);
  const range = leader === undefined ? { key, rangeEnd } : { key: leader.key };
  const watcher = { ...range, startRevision: at + 1 };
  for await (const { header, events } of watchKeys(member, [watcher], signal)) {
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      if (leader === undefined || type === Event_EventType.DELETE) return kv.modRevision;
      yield { revision: header?.revision ?? 0, kv };
    }
  }
  return LATEST;
}
