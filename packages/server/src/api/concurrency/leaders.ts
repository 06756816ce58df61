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
import type { KvInterface, MemberInterface } from "../../member/interfaces.ts";
import { watchKeys } from "./watch-keys.ts";

/** The revision argument that selects the latest revision. */
const LATEST = 0;

/** A leader's key and the store revision at which it was observed. */
export interface ObservedLeader {
  readonly revision: number;
  readonly kv: KeyValue;
}

/** The head of the queue as of `readRevision`. `revision` is the store revision at the time of the read. */
interface QueueHead {
  readonly readRevision: number;
  readonly revision: number;
  readonly leader: KeyValue | undefined;
}

/** Returns the election's leader, or undefined if there are no candidates. Propagates read errors. */
export async function findLeader(
  member: KvInterface,
  name: Uint8Array,
): Promise<ObservedLeader | undefined> {
  const { revision, leader } = await readHead(member, queuePrefix(name), LATEST);
  return leader && { revision, kv: leader };
}

/**
 * Yields the current leader's key-value, then every later value and leader in order, until aborted. When a leader's key
 * is deleted, its successor is looked up at the revision of the deletion. Only compacted revisions are skipped.
 * Propagates read errors.
 */
export async function* observeLeader(
  member: MemberInterface,
  name: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<ObservedLeader, void, void> {
  const prefix = queuePrefix(name);
  let readRevision = LATEST;
  while (!signal.aborted) {
    const head = await readHead(member, prefix, readRevision);
    if (head.leader !== undefined) yield { revision: head.revision, kv: head.leader };
    readRevision = yield* followLeader(member, prefix, head, signal);
  }
}

/** Historical revisions use a serializable read. Falls back to the latest revision if `readRevision` is compacted. */
async function readHead(
  member: KvInterface,
  prefix: Uint8Array,
  readRevision: number,
): Promise<QueueHead> {
  const requestRange = {
    ...queueHead(prefix),
    revision: readRevision,
    serializable: readRevision !== LATEST,
  };
  const success = [RequestOp.create({ requestRange })];
  try {
    const { header, responses } = await member.txn(TxnRequest.create({ success }));
    const revision = header?.revision ?? 0;
    return {
      readRevision: readRevision || revision,
      revision,
      leader: responses[0]?.responseRange?.kvs[0],
    };
  } catch (error) {
    const isCompacted = error instanceof EtcdError && error.is(EtcdErrors.compacted);
    if (readRevision === LATEST || !isCompacted) throw error;
    return readHead(member, prefix, LATEST);
  }
}

/** Yields updates to the leader's value. Returns the revision at which the leader may have changed. */
async function* followLeader(
  member: MemberInterface,
  prefix: Uint8Array,
  { readRevision, leader }: QueueHead,
  signal: AbortSignal,
): AsyncGenerator<ObservedLeader, number, void> {
  const { key, rangeEnd } = queueHead(prefix);
  const range = leader === undefined ? { key, rangeEnd } : { key: leader.key };
  const watcher = { ...range, startRevision: readRevision + 1 };
  for await (const { header, events } of watchKeys(member, [watcher], signal)) {
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      if (leader === undefined || type === Event_EventType.DELETE) return kv.modRevision;
      yield { revision: header?.revision ?? 0, kv };
    }
  }
  return LATEST;
}
