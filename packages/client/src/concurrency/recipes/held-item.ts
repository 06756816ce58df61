import { deleteOp, type KeyValue } from "@kvorum/proto";
import { CallScope } from "../../transport/call-scope.ts";
import type { Session } from "../session.ts";
import { inSession } from "./in-session.ts";
import { isUnchanged } from "./is-unchanged.ts";
import type { QueueKeys } from "./queue-keys.ts";
import { Receipt } from "./idempotency-key.ts";
import { untilAnswered } from "../retry.ts";

export type Work = (item: KeyValue, signal: AbortSignal) => Promise<void>;

/** An item that stays in its queue while its holder works on it. If the holder dies, the next taker gets it. */
export class HeldItem {
  readonly #session: Session;
  readonly #item: KeyValue;
  readonly #receipt: Receipt;

  private constructor(session: Session, item: KeyValue, receipt: Receipt) {
    this.#session = session;
    this.#item = item;
    this.#receipt = receipt;
  }

  /** Resolves to undefined when somebody else was faster. */
  static async hold(
    session: Session,
    keys: QueueKeys,
    item: KeyValue,
  ): Promise<HeldItem | undefined> {
    const receipt = new Receipt(session, keys.holderOf(item.key));
    const scope = new CallScope(undefined, session.signal);
    const isOurs = await receipt.applyOnce({ compare: [isUnchanged(item)] }, scope);
    return isOurs ? new HeldItem(session, item, receipt) : undefined;
  }

  /** Runs `work` and then removes the item. If `work` fails, others may have the item. */
  async finish(work: Work): Promise<void> {
    const removal = { compare: [isUnchanged(this.#item)], success: [deleteOp(this.#item.key)] };
    try {
      await work(this.#item, this.#session.signal);
      await inSession(this.#session, {}, (scope) =>
        untilAnswered(scope, (options) => this.#session.client.kv.txn(removal, options)),
      );
    } finally {
      this.#receipt.withdraw();
    }
  }
}
