import { Event_EventType, type KeyValue, prefixRange, queueHead } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { Watcher, WatchOptions } from "../../rpc/watcher.ts";
import { CallScope } from "../../transport/call-scope.ts";
import { throwUnlessTransient } from "../retry.ts";

const RETRY_DELAY_MS = 100;

/** See Election.observe. */
export async function* observeLeader(
  client: KeyspaceClient,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
): AsyncGenerator<KeyValue, void, void> {
  const scope = new CallScope(undefined, signal);
  let last: KeyValue | undefined;
  while (!scope.isAborted) {
    try {
      for await (const leader of observeTerm(client, prefix, signal)) {
        if (!isSameVersion(leader, last)) {
          last = leader;
          yield leader;
        }
      }
    } catch (thrown) {
      if (scope.isAborted) return;
      throwUnlessTransient(thrown);
      await scope.sleep(RETRY_DELAY_MS);
    }
  }
}

/**
 * A new read may find the version that was yielded last. Compares for equality, because the key of the next
 * leader can have a lower revision.
 */
function isSameVersion(one: KeyValue, other: KeyValue | undefined): boolean {
  return one.modRevision === other?.modRevision && Buffer.compare(one.key, other.key) === 0;
}

/**
 * Reads the leader's key and yields its versions until it is deleted. Without a leader, yields the key of
 * the first candidate.
 */
async function* observeTerm(
  client: KeyspaceClient,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
): AsyncGenerator<KeyValue, void, void> {
  const { kvs, header } = await client.kv.range(queueHead(prefix), { signal });
  const startRevision = (header?.revision ?? 0) + 1;
  const [leader] = kvs;
  if (leader === undefined) {
    yield* firstPut(watch(client, { ...prefixRange(prefix), startRevision, signal }));
    return;
  }
  yield leader;
  yield* putsUntilDelete(watch(client, { key: leader.key, startRevision, signal }));
}

/** A member without a leader receives no events. `hasLeader` makes the watch fail instead of blocking. */
function watch(client: KeyspaceClient, options: WatchOptions): Watcher {
  return client.watch({ ...options, hasLeader: true });
}

/** Yields the first key put after an empty read. It is the oldest key, so its session leads. */
async function* firstPut(watcher: Watcher): AsyncGenerator<KeyValue, void, void> {
  for await (const { type, kv } of watcher.events()) {
    if (type === Event_EventType.PUT && kv !== undefined) {
      yield kv;
      return;
    }
  }
}

async function* putsUntilDelete(watcher: Watcher): AsyncGenerator<KeyValue, void, void> {
  for await (const { type, kv } of watcher.events()) {
    if (type === Event_EventType.DELETE) return;
    if (kv !== undefined) yield kv;
  }
}
