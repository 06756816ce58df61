import {
  type Bytes,
  EtcdError,
  EtcdErrors,
  Event_EventType,
  type KeyValue,
  prefixRange,
  type QueueEntry,
  queueHead,
  type ResponseHeader,
  toBytes,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { Watcher } from "../../rpc/watcher.ts";
import { CallScope } from "../../transport/call-scope.ts";
import type { CallOptions } from "../../transport/options.ts";
import { HeldKey } from "../held-key.ts";
import { KeyUpdater } from "../key-updater.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import { throwUnlessTransient, RETRY_DELAY_MS } from "../retry.ts";
import type { Session } from "../session.ts";
import type { WaitOptions } from "../wait.ts";

/**
 * An election among the sessions that campaign under one name. The first session is the leader until it resigns
 * or expires; then the next one takes over. The keys are those of clientv3/concurrency: `<name>/<lease in
 * hex>`. Each candidate chooses the value of its key, such as its address.
 *
 * A leader whose session or key is lost no longer leads: watch `signal`.
 */
export class Election {
  readonly #session: Session;
  readonly #client: KeyspaceClient;
  readonly #waiter: QueueWaiter;
  readonly #updater: KeyUpdater;
  #held: HeldKey | undefined;
  #header: ResponseHeader | undefined;

  constructor(session: Session, name: Bytes) {
    this.#session = session;
    this.#client = session.client;
    this.#waiter = new QueueWaiter(session, name);
    this.#updater = new KeyUpdater(this.#client, this.key, session.leaseId);
  }

  /** Resumes leadership with a session on the same lease, for example after a restart. */
  static resume(session: Session, name: Bytes, createRevision: number): Election {
    const election = new Election(session, name);
    election.#held = new HeldKey(session, election.key, createRevision);
    return election;
  }

  /** The key that exists while this session campaigns or leads. */
  get key(): Uint8Array {
    return this.#waiter.key;
  }

  /** The revision at which the leader's key was created; undefined when this session does not lead. */
  get createRevision(): number | undefined {
    return this.#held?.isHeld === true ? this.#held.createRevision : undefined;
  }

  /** Aborts when the current leadership ends, also by the deletion of its key. */
  get signal(): AbortSignal {
    return HeldKey.signalOf(this.#held);
  }

  /** The header of the last response to `campaign`, `proclaim` or `resign`. */
  get header(): ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Campaigns with `value` and resolves when this session is the leader. A session that is already a candidate
   * keeps its position and updates its value. Throws `contextDeadlineExceeded` on timeout, `contextCanceled` on
   * abort, and `sessionExpired` if the session has expired. After an error the session is not a candidate.
   */
  campaign(value: Bytes, options: WaitOptions = {}): Promise<void> {
    const bytes = toBytes(value);
    return this.#waiter.attempt(options, async (scope) => {
      this.#release();
      const entry = await this.#waiter.enter(bytes, scope);
      await this.#updateIfChanged(entry, bytes, scope);
      this.#header = await this.#waiter.waitForHead(entry, scope);
      this.#held = new HeldKey(this.#session, this.key, entry.createRevision);
    });
  }

  /**
   * Updates the leader's value. Updates take effect in call order, even if a stalled member processes one late.
   * Throws `electionNotLeader` if this session is not the leader.
   */
  async proclaim(value: Bytes, options: WaitOptions = {}): Promise<void> {
    const createRevision = this.createRevision;
    if (createRevision === undefined) throw EtcdError.from(EtcdErrors.electionNotLeader);
    await this.#update(toBytes(value), createRevision, this.#waiter.scope(options));
  }

  /** Resigns, so that the next candidate takes over. Does nothing if this session is not the leader. */
  async resign(options: WaitOptions = {}): Promise<void> {
    const createRevision = this.createRevision;
    this.#release();
    if (createRevision !== undefined) {
      const scope = this.#waiter.scope(options);
      this.#header = (await this.#waiter.leave(createRevision, scope)).header;
    }
  }

  /** Returns the leader's key and value, or undefined if there are no candidates. */
  leader(options?: CallOptions): Promise<KeyValue | undefined> {
    return readLeader(this.#client, this.#waiter.prefix, options);
  }

  /**
   * Yields the leader's key initially and whenever the leader or its value changes. Yields nothing while there is no
   * leader. May skip intermediate values, but never the latest. Survives broken connections, Raft elections and
   * compaction. Stops when the loop exits or the signal aborts. Throws any other read or watch error.
   */
  observe(options: Pick<CallOptions, "signal"> = {}): AsyncGenerator<KeyValue, void, void> {
    return observeLeader(this.#client, this.#waiter.prefix, options.signal);
  }

  #release(): void {
    this.#held?.release();
    this.#held = undefined;
  }

  /** Updates the value if the key already existed with a different one. */
  async #updateIfChanged(
    { existing, createRevision }: QueueEntry,
    value: Uint8Array,
    scope: CallScope,
  ): Promise<void> {
    if (existing !== undefined && Buffer.compare(existing.value, value) !== 0) {
      await this.#update(value, createRevision, scope);
    }
  }

  async #update(value: Uint8Array, createRevision: number, scope: CallScope): Promise<void> {
    const response = await this.#updater.update(value, createRevision, scope);
    if (response === undefined) {
      this.#release();
      throw EtcdError.from(EtcdErrors.electionNotLeader);
    }
    this.#header = response.header;
  }
}

export async function readLeader(
  client: KeyspaceClient,
  prefix: Uint8Array,
  options?: CallOptions,
): Promise<KeyValue | undefined> {
  const { kvs } = await client.kv.range(queueHead(prefix), options);
  return kvs[0];
}

async function* observeLeader(
  client: KeyspaceClient,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
): AsyncGenerator<KeyValue, void, void> {
  const scope = new CallScope(undefined, signal);
  let last: KeyValue | undefined;
  while (!scope.isAborted) {
    try {
      for await (const leader of observeCurrentLeader(client, prefix, signal)) {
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
 * Detects a reread of the version that was yielded last. Compares for equality rather than order, because the next
 * leader's key can have a lower revision.
 */
function isSameVersion(current: KeyValue, previous: KeyValue | undefined): boolean {
  return (
    current.modRevision === previous?.modRevision && Buffer.compare(current.key, previous.key) === 0
  );
}

/**
 * Reads the leader's key and yields its versions until it is deleted. If there is no leader, waits for the first
 * candidate and yields only its key.
 */
async function* observeCurrentLeader(
  client: KeyspaceClient,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
): AsyncGenerator<KeyValue, void, void> {
  const { kvs, header } = await client.kv.range(queueHead(prefix), { signal });
  const startRevision = (header?.revision ?? 0) + 1;
  const [leader] = kvs;
  if (leader === undefined) {
    yield* firstPut(client.watch({ ...prefixRange(prefix), startRevision, signal }));
    return;
  }
  yield leader;
  yield* putsUntilDelete(client.watch({ key: leader.key, startRevision, signal }));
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
