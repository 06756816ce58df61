import { compare, getOp, KV, putOp, type TxnResponse } from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { toOutcomeUnknown } from "../rpc/outcome-unknown.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { WriteOptions } from "../transport/options.ts";
import { LocalMutex } from "./local-mutex.ts";
import { repeatableOptions } from "../rpc/retry.ts";

/**
 * Updates the value of a session's key, such as a leader's address.
 *
 * A stalled member may apply an old update after a newer one was applied through another member. Updates are
 * therefore serialized, and each is a compare-and-swap on the last known revision.
 */
export class KeyUpdater {
  readonly #client: KeyspaceClient;
  readonly #key: Uint8Array;
  readonly #lease: bigint;
  readonly #mutex = new LocalMutex();
  #modRevision = 0;

  constructor(client: KeyspaceClient, key: Uint8Array, lease: bigint) {
    this.#client = client;
    this.#key = key;
    this.#lease = lease;
  }

  /** Resolves to undefined when the key is no longer the one put at `createRevision`. */
  update(
    value: Uint8Array,
    createRevision: number,
    scope: CallScope,
  ): Promise<TxnResponse | undefined> {
    // A mismatch may be the effect of an earlier attempt, whose response was lost.
    let mayBeApplied = false;
    const onOutcomeUnknown = (): void => void (mayBeApplied = true);
    const updating = this.#mutex.run(scope, async () => {
      this.#modRevision = Math.max(this.#modRevision, createRevision);
      for (;;) {
        scope.throwIfDone();
        const response = await this.#compareAndSwap(value, createRevision, {
          ...repeatableOptions(scope),
          onOutcomeUnknown,
        });
        if (response.succeeded) {
          this.#modRevision = response.header?.revision ?? 0;
          return response;
        }
        const current = response.responses[0]?.responseRange?.kvs[0];
        if (current?.createRevision !== createRevision) return undefined;
        this.#modRevision = current.modRevision;
      }
    });
    return updating.catch((error: unknown) => {
      const write = { method: KV.txn.path, target: { key: this.#key } };
      throw mayBeApplied ? toOutcomeUnknown(error, write) : error;
    });
  }

  /** Compare-and-swap. On a mismatch, the response contains the current key. */
  #compareAndSwap(
    value: Uint8Array,
    createRevision: number,
    options: WriteOptions,
  ): Promise<TxnResponse> {
    const request = {
      compare: [
        compare(this.#key, "createRevision", "=", createRevision),
        compare(this.#key, "modRevision", "=", this.#modRevision),
      ],
      success: [putOp(this.#key, value, { lease: this.#lease })],
      failure: [getOp(this.#key)],
    };
    return this.#client.kv.txn(request, options);
  }
}
