/**
 * Batches many changes into few transactions, each guarded by the mod revisions that its keys had when they
 * were read. Each change is atomic, so an interrupted run never leaves one partially applied.
 */
import { CallError, compare } from "@kvorum/client";
import {
  EtcdError,
  isOutcomeUnknown,
  type KeyValue,
  type RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { formatKey } from "../printers/format-key.ts";
import type { Store } from "../keyspace/pages.ts";
import { readKeys } from "./read-keys.ts";
import { RequestWindow } from "./request-window.ts";
import { BYTES_MAX, sendWithSplitting, OPERATIONS_MAX } from "./txn-size.ts";

/** A key and its mod revision when it was read, or 0 if it did not exist. */
export interface Guard {
  readonly key: Uint8Array;
  readonly modRevision: number;
}

/** An atomic group of at most 128 operations, and the keys that must not have changed. */
export interface Step {
  readonly guards: readonly Guard[];
  readonly operations: readonly RequestOp[];
}

/** Another client modified keys after they were read. No step that guards those keys was written. */
export class ConcurrentModificationError extends CtlError {
  override readonly name = "ConcurrentModificationError";
  /** The message without the advice to run the command again. */
  readonly reason: string;

  constructor(keys: readonly Uint8Array[]) {
    const [first = new Uint8Array()] = keys;
    const others = keys.length > 1 ? ` and ${keys.length - 1} more have` : " has";
    const reason = `${formatKey(first)}${others} been modified concurrently by another client`;
    super(ExitCode.error, `${reason}; run the command again`);
    this.reason = reason;
  }
}

function estimateBytes({ requestPut, requestDeleteRange }: RequestOp): number {
  const { key = requestDeleteRange?.key, value } = requestPut ?? {};
  // The guard repeats the key.
  return 2 * (key?.length ?? 0) + (value?.length ?? 0);
}

export function buildTxnRequest(steps: readonly Step[]): TxnRequest {
  const guards = steps.flatMap((step) => step.guards);
  return TxnRequest.create({
    compare: guards.map(({ key, modRevision }) => compare(key, "modRevision", "=", modRevision)),
    success: steps.flatMap((step) => step.operations),
  });
}

/** Reports whether the keys already reflect the operations. */
function areApplied(operations: readonly RequestOp[], kvs: readonly KeyValue[]): boolean {
  const toMapKey = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
  const byKey = new Map(kvs.map((kv) => [toMapKey(kv.key), kv]));
  return operations.every(({ requestPut: put, requestDeleteRange: deletion }) => {
    if (put === undefined) return deletion !== undefined && !byKey.has(toMapKey(deletion.key));
    const kv = byKey.get(toMapKey(put.key));
    return kv?.lease === put.lease && Buffer.compare(kv.value, put.value) === 0;
  });
}

const IN_FLIGHT_MIN = 4;

/** `S` may extend `Step` with caller data, which is passed back to `onWritten`. */
export class GuardedWriter<S extends Step> {
  readonly #store: Store;
  readonly #onWritten: (steps: readonly S[]) => void;
  readonly #window = new RequestWindow(IN_FLIGHT_MIN);
  #steps: S[] = [];
  #size = { guards: 0, operations: 0, bytes: 0 };
  /** The revision of the newest transaction; 0 before the first. */
  revision = 0;
  /** True if a transaction has failed, but may have been applied. */
  isUncertain = false;
  /** The revision of the oldest transaction; 0 if the response to any of them was lost. */
  firstRevision: number = Infinity;
  transactions = 0;

  constructor(store: Store, onWritten: (steps: readonly S[]) => void = () => undefined) {
    this.#store = store;
    this.#onWritten = onWritten;
  }

  /** Adds a step, waiting while too many transactions are in flight. Throws if an earlier one failed. */
  async add(step: S): Promise<void> {
    const bytes = step.operations.reduce((sum, operation) => sum + estimateBytes(operation), 0);
    const isFull =
      this.#size.guards + step.guards.length > OPERATIONS_MAX ||
      this.#size.operations + step.operations.length > OPERATIONS_MAX ||
      this.#size.bytes + bytes > BYTES_MAX;
    if (isFull) await this.#send();
    this.#steps.push(step);
    this.#size.guards += step.guards.length;
    this.#size.operations += step.operations.length;
    this.#size.bytes += bytes;
  }

  /** Sends the remaining steps and waits for all transactions. Throws the first failure. */
  async finish(): Promise<void> {
    await this.#send();
    await this.#window.finish();
  }

  /** Waits for in-flight transactions and drops unsent steps. Never rejects. */
  abort(): Promise<void> {
    return this.#window.settle();
  }

  async #send(): Promise<void> {
    const [steps, { bytes }] = [this.#steps, this.#size];
    this.#steps = [];
    this.#size = { guards: 0, operations: 0, bytes: 0 };
    if (steps.length === 0) return;
    await this.#window.start(bytes, () => sendWithSplitting(steps, (part) => this.#write(part)));
  }

  async #write(steps: readonly S[]): Promise<void> {
    let mayBeApplied = false;
    try {
      await this.#commit(steps, (error) => {
        mayBeApplied ||= !(error instanceof EtcdError) || isOutcomeUnknown(error);
        // The last status of a call does not describe its earlier attempts.
        mayBeApplied ||= error instanceof CallError && error.isOutcomeUnknown;
        throw error;
      });
    } catch (error) {
      this.isUncertain ||= mayBeApplied;
      throw error;
    }
  }

  async #commit(steps: readonly S[], onFailedAttempt: (error: unknown) => never): Promise<void> {
    const { client, call } = this.#store;
    const request = buildTxnRequest(steps);
    let attempts = 0;
    const response = await call((options) => {
      attempts++;
      return client.kv.txn(request, options).catch(onFailedAttempt);
    });
    if (!response.succeeded) {
      const guards = steps.flatMap((step) => step.guards);
      const keys = guards.map(({ key }) => key);
      const current = await readKeys(this.#store, keys);
      // A retry fails its guards if an earlier attempt was applied but its response was lost.
      const present = current.filter((kv) => kv !== undefined);
      if (attempts === 1 || !areApplied(request.success, present)) {
        const changed = keys.filter(
          (_, i) => (current[i]?.modRevision ?? 0) !== guards[i]!.modRevision,
        );
        throw new ConcurrentModificationError(changed.length > 0 ? changed : keys.slice(0, 1));
      }
    }
    this.revision = Math.max(this.revision, response.header?.revision ?? 0);
    const written = response.succeeded ? (response.header?.revision ?? 0) : 0;
    this.firstRevision = Math.min(this.firstRevision, written);
    this.transactions++;
    this.#onWritten(steps);
  }
}

/** Sends one guarded operation, and returns the revision after it. */
export async function writeIfUnchanged(
  store: Store,
  guard: Guard,
  operation: RequestOp,
): Promise<number> {
  const writer = new GuardedWriter<Step>(store);
  await writer.add({ guards: [guard], operations: [operation] });
  await writer.finish();
  return writer.revision;
}
