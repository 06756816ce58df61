import {
  type Bytes,
  compare,
  type Compare,
  getOp,
  type KeyValue,
  type PutInput,
  type RequestOp,
  ResponseHeader,
  toBuffer,
  toBytes,
  type TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { findAppliedRevision } from "../rpc/outcome-unknown.ts";
import { deleteOp, putOp } from "../rpc/request-builders.ts";
import type { CallScope } from "../transport/call-scope.ts";
import { argumentError, checkBytes } from "../transport/check-argument.ts";
import { keyToString } from "./keys.ts";
import { isRevisionGone, repeatableOptions } from "../rpc/retry.ts";

/**
 * The isolation levels of STM transactions, as in clientv3/concurrency:
 *
 * | level | reads | conflicts with concurrent writes to |
 * | --- | --- | --- |
 * | serializableSnapshot | all at one revision | keys that it reads or writes |
 * | serializable | all at one revision | keys that it reads |
 * | repeatableReads | each key once | keys that it reads |
 * | readCommitted | each key once, possibly stale | nothing |
 */
export type Isolation =
  "serializableSnapshot" | "serializable" | "repeatableReads" | "readCommitted";

function readsAtFixedRevision(isolation: Isolation): boolean {
  return isolation === "serializable" || isolation === "serializableSnapshot";
}

export interface StmContext {
  readonly client: KeyspaceClient;
  readonly isolation: Isolation;
  readonly scope: CallScope;
  /** Counts from 0. */
  readonly attempt: number;
}

/** Keys read at one revision. */
export interface StmSnapshot {
  readonly revision: number;
  readonly kvs: ReadonlyMap<string, KeyValue | undefined>;
}

interface Write {
  readonly key: Uint8Array;
  /** undefined for a deletion. */
  readonly value: Buffer | undefined;
  readonly op: RequestOp;
}

/** One attempt of an STM transaction: its read set and its buffered writes. */
export class StmTransaction {
  readonly #context: StmContext;
  readonly #reads = new Map<string, Promise<KeyValue | undefined>>();
  readonly #writes = new Map<string, Write>();
  readonly #prefetched: StmSnapshot | undefined;
  /** The revision of all reads at the two serializable levels. The first read determines it. */
  #readRevision: Promise<number> | undefined;
  #isStale = false;

  /**
   * `prefetched` holds the values that the previous attempt's failed commit returned. At the serializable levels, this
   * attempt reads at their revision.
   */
  constructor(context: StmContext, prefetched?: StmSnapshot) {
    this.#context = context;
    this.#prefetched = prefetched;
    if (prefetched !== undefined) this.#readRevision = Promise.resolve(prefetched.revision);
  }

  /** True if the read revision was compacted, or lost in a restore. A retry can succeed. */
  get isStale(): boolean {
    return this.#isStale;
  }

  /**
   * Returns the value that this transaction has written, otherwise the stored one; undefined when the key
   * does not exist.
   */
  async get(key: Bytes): Promise<Buffer | undefined> {
    const [value] = await this.getAll([key]);
    return value;
  }

  /** Like `get`, for several keys with one request. */
  async getAll(keys: readonly Bytes[]): Promise<(Buffer | undefined)[]> {
    if (!Array.isArray(keys as unknown)) throw argumentError("keys", "an array", keys);
    for (const key of keys) checkBytes("key", key);
    const unwritten = keys.filter((key) => !this.#writes.has(keyToString(key)));
    await this.#read(unwritten);
    return Promise.all(keys.map((key) => this.#getValue(keyToString(key))));
  }

  /**
   * Returns the stored key's modification revision, ignoring this transaction's writes, or 0 if the key does not exist.
   */
  async modRevision(key: Bytes): Promise<number> {
    checkBytes("key", key);
    await this.#read([key]);
    return (await this.#reads.get(keyToString(key)))?.modRevision ?? 0;
  }

  /** Buffers a put until the transaction commits. */
  put(key: Bytes, value: Bytes, options?: Omit<PutInput, "key" | "value">): void {
    const op = putOp(key, value, options);
    const written = toBuffer(toBytes(value));
    this.#writes.set(keyToString(key), { key: toBytes(key), value: written, op });
  }

  /** Buffers a delete until the transaction commits. */
  delete(key: Bytes): void {
    const op = deleteOp(key);
    this.#writes.set(keyToString(key), { key: toBytes(key), value: undefined, op });
  }

  /**
   * Applies all writes if there is no conflict. After a conflict at a serializable level, resolves to the current
   * values of the read set, which the next attempt can use.
   */
  async commit(): Promise<TxnResponse | StmSnapshot | undefined> {
    const { client, scope, isolation } = this.#context;
    const names = [...this.#reads.keys()];
    const request: TxnRequest = {
      compare: await this.#conflictGuards(),
      success: [...this.#writes.values()].map(({ op }) => op),
      failure: readsAtFixedRevision(isolation) ? names.map((name) => getOp(toKeyBytes(name))) : [],
    };
    const response = await client.kv.txn(request, scope.callOptions()).catch(recoverCommit);
    if (response.succeeded) return response;
    return readsAtFixedRevision(isolation) ? toSnapshot(names, response) : undefined;
  }

  async #getValue(name: string): Promise<Buffer | undefined> {
    const write = this.#writes.get(name);
    if (write !== undefined) return write.value;
    const kv = await this.#reads.get(name);
    return kv && toBuffer(kv.value);
  }

  async #conflictGuards(): Promise<Compare[]> {
    const { isolation } = this.#context;
    if (isolation === "readCommitted") return [];
    const compares: Compare[] = [];
    for (const [name, read] of this.#reads) {
      compares.push(compare(toKeyBytes(name), "modRevision", "=", (await read)?.modRevision ?? 0));
    }
    const readRevision = await this.#readRevision;
    if (isolation === "serializableSnapshot" && readRevision !== undefined) {
      for (const { key } of this.#writes.values()) {
        compares.push(compare(key, "modRevision", "<", readRevision + 1));
      }
    }
    return compares;
  }

  /** Reads the keys and adds them to the read set. */
  async #read(keys: readonly Bytes[]): Promise<void> {
    const names = [...new Set(keys.map(keyToString))].filter((name) => !this.#reads.has(name));
    for (const name of names.filter((name) => this.#prefetched?.kvs.has(name))) {
      this.#reads.set(name, Promise.resolve(this.#prefetched?.kvs.get(name)));
    }
    const missing = names.filter((name) => !this.#reads.has(name));
    if (missing.length > 0) {
      const snapshot = this.#fetch(missing);
      for (const name of missing) {
        this.#reads.set(
          name,
          snapshot.then(({ kvs }) => kvs.get(name)),
        );
      }
    }
    await Promise.all(names.map((name) => this.#getValue(name)));
  }

  #fetch(names: readonly string[]): Promise<StmSnapshot> {
    if (!readsAtFixedRevision(this.#context.isolation)) return this.#fetchAt(0, names);
    if (this.#readRevision !== undefined) {
      return this.#readRevision.then((revision) => this.#fetchAt(revision, names));
    }
    const first = this.#fetchAt(0, names);
    this.#readRevision = first.then(({ revision }) => revision);
    // Avoid an unhandled rejection. The individual reads report the failure.
    this.#readRevision.catch(() => undefined);
    return first;
  }

  // Reads at a fixed revision are always linearizable, because a lagging member may not have that revision yet. Other
  // reads may be stale in the first attempt, where the worst outcome is a conflict, and always with readCommitted.
  async #fetchAt(revision: number, names: readonly string[]): Promise<StmSnapshot> {
    const { client, scope, isolation, attempt } = this.#context;
    const allowsStale = isolation === "readCommitted" || attempt === 0;
    const serializable = !readsAtFixedRevision(isolation) && allowsStale;
    const success = names.map((name) => getOp(toKeyBytes(name), { revision, serializable }));
    try {
      return toSnapshot(names, await client.kv.txn({ success }, repeatableOptions(scope)));
    } catch (error) {
      this.#isStale ||= isRevisionGone(error);
      throw error;
    }
  }
}

/** Only the success branch writes, so a commit that was applied has succeeded, even if its response cannot be read. */
function recoverCommit(error: unknown): TxnResponse {
  const revision = findAppliedRevision(error);
  if (revision === undefined) throw error;
  return TxnResponse.create({ succeeded: true, header: ResponseHeader.create({ revision }) });
}

function toSnapshot(names: readonly string[], { header, responses }: TxnResponse): StmSnapshot {
  const kvs = new Map(names.map((name, i) => [name, responses[i]?.responseRange?.kvs[0]]));
  return { revision: header?.revision ?? 0, kvs };
}

function toKeyBytes(name: string): Buffer {
  return Buffer.from(name, "latin1");
}
