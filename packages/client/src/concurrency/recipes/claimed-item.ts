import {
  classifyError,
  compare,
  type Compare,
  deleteOp,
  type KeyValue,
  KV,
  toText,
  txnOp,
  type TxnResponse,
} from "@kvorum/proto";
import { toOutcomeUnknown } from "../../rpc/outcome-unknown.ts";
import { retryThroughOutage } from "../../rpc/retry.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import type { Fence } from "../held-key.ts";
import { LATE_PUT_WATCH_MS } from "../late-keys.ts";
import { CLEANUP_WAIT_MS, type Session } from "../session.ts";
import { type WaitOptions, waitUntil } from "../wait.ts";
import { deleteIfValue, IdempotencyKey } from "./idempotency-key.ts";
import type { QueueKeys } from "./queue-keys.ts";

export type Work = (item: KeyValue, signal: AbortSignal, fence: Fence) => Promise<void>;

/** The IDs of the claims that this process holds or is trying to put. */
const activeIds = new Set<string>();

/** An item that remains in the queue while a consumer processes it. If the consumer crashes, the next one gets it. */
export class ClaimedItem {
  readonly #session: Session;
  readonly #keys: QueueKeys;
  readonly #item: KeyValue;
  readonly #claim: IdempotencyKey;

  constructor(session: Session, keys: QueueKeys, item: KeyValue) {
    this.#session = session;
    this.#keys = keys;
    this.#item = item;
    this.#claim = new IdempotencyKey(session, keys.claimKey(item.key));
  }

  /** Resolves to undefined if another consumer was first. A claim that succeeds after the scope is done is released. */
  async claim(scope: CallScope): Promise<this | undefined> {
    activeIds.add(this.#claim.id);
    const claiming = this.#claim.applyOnce(
      { compare: [unchangedGuard(this.#item)] },
      this.#session.scope(),
    );
    try {
      if (await this.#session.awaitCleanup(claiming, scope)) return this;
    } catch (error) {
      this.#releaseAfter(claiming);
      throw error;
    }
    if (this.#claim.wasRetried) this.#releaseAfter();
    else activeIds.delete(this.#claim.id);
    return undefined;
  }

  /**
   * Runs `work` and then removes the item. If `work` fails or the claim is lost, the item goes to another consumer.
   * `limits` apply to the wait for the removal, which continues in the background.
   */
  async finish(work: Work, limits: WaitOptions): Promise<void> {
    const session = this.#session;
    const held = this.#claim.toHeldKey();
    const removal = { compare: [unchangedGuard(this.#item)], success: [deleteOp(this.#item.key)] };
    // The claim is deleted only afterward, so a retry gets the same answer as a first attempt whose response was lost.
    const request = {
      compare: held.fence.isOwner(),
      success: [txnOp({ ...removal, failure: [] })],
    };
    let removing: Promise<TxnResponse> | undefined;
    try {
      held.throwIfLost();
      await work(this.#item, held.lifetime.signal, held.fence);
      held.throwIfLost();
      removing = session.run({}, (scope) =>
        retryThroughOutage(scope, (options) => session.client.kv.txn(request, options)),
      );
      const { succeeded } = await session
        .awaitCleanup(removing, session.scope(limits), CLEANUP_WAIT_MS)
        .catch((error: unknown) => {
          if (classifyError(error) === "permanent") throw error;
          throw toOutcomeUnknown(error, { method: KV.txn.path, target: { key: this.#item.key } });
        });
      if (succeeded) return;
      held.lose();
      held.throwIfLost();
    } catch (error) {
      throw held.attribute(error);
    } finally {
      held.release();
      this.#releaseAfter(removing);
    }
  }

  #releaseAfter(write: Promise<unknown> = Promise.resolve()): void {
    void Promise.allSettled([write]).then(async () => {
      activeIds.delete(this.#claim.id);
      const header = await this.#claim.release();
      this.#session.sweeper.add(this.#keys.claimPrefix, header, sweepClaims(this.#session));
      if (this.#claim.wasRetried) await this.#deleteLateClaims().catch(() => undefined);
    });
  }

  /** A late attempt can put the claim again for as long as the item is unchanged. */
  #deleteLateClaims(): Promise<void> {
    const { client } = this.#session;
    const { key, modRevision } = this.#item;
    this.#session.lateKeys.add(this.#keys.claimKey(key), sweepClaims(this.#session));
    return waitUntil(client, this.#session.scope().limit(LATE_PUT_WATCH_MS), async (options) => {
      const { kvs, header } = await client.kv.range({ key, keysOnly: true }, options);
      await this.#claim.release();
      if (kvs[0]?.modRevision !== modRevision) return { result: undefined };
      return { after: header, watches: [{ key }, { key: this.#keys.claimKey(key) }] };
    });
  }
}

function sweepClaims(session: Session): (key: Uint8Array) => void {
  const sweep = async (key: Uint8Array): Promise<void> => {
    const claim = await retryThroughOutage(session.scope(), (options) =>
      session.client.kv.get(key, options),
    );
    const id = toText(claim?.value);
    if (claim?.lease === session.leaseId && !activeIds.has(id))
      await deleteIfValue(session, key, id);
  };
  return (key) => void sweep(key).catch(() => undefined);
}

/** A condition that holds while the key has been neither deleted nor modified since it was read. */
export function unchangedGuard({ key, modRevision }: KeyValue): Compare {
  return compare(key, "modRevision", "=", modRevision);
}
