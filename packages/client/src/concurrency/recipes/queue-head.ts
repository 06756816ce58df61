import {
  getOp,
  type KeyValue,
  prefixRange,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type ResponseHeader,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { keyToString } from "../keys.ts";
import { retryThroughOutage } from "../../rpc/retry.ts";
import type { QueueKeys } from "./queue-keys.ts";

export interface Head {
  /** The next unclaimed item, or undefined if there is none. */
  readonly item: KeyValue | undefined;
  readonly header: ResponseHeader | undefined;
}

interface HeadPage extends Pick<Head, "header"> {
  /** The items at the head of the queue. */
  readonly items: readonly KeyValue[];
  /** False if the items were read without their values. */
  readonly hasValues: boolean;
  /** The claim keys, as latin1 strings. */
  readonly claims: ReadonlySet<string>;
}

const { CREATE, KEY } = RangeRequest_SortTarget;

/** Sorting by create revision makes the server read all items. Above this count, values are omitted from the read. */
const ITEMS_WITH_VALUES_MAX = 100;

/** Finds the next item. Priority queues are ordered by key, and plain queues by create revision. */
export class QueueHead {
  readonly #client: KeyspaceClient;
  readonly #keys: QueueKeys;
  #order: RangeRequest_SortTarget = KEY;
  #count = 0;

  constructor(client: KeyspaceClient, keys: QueueKeys) {
    this.#client = client;
    this.#keys = keys;
  }

  async find(scope: CallScope): Promise<Head> {
    for (let limit = 1; ;) {
      const { items, claims, header, hasValues } = await this.#read(limit, scope);
      const item = items.find(({ key }) => !claims.has(keyToString(this.#keys.claimKey(key))));
      if (item === undefined) {
        if (items.length < limit) return { item, header };
        limit = claims.size + 1;
        continue;
      }
      const withValue = hasValues ? item : await this.#get(item.key, scope);
      if (withValue !== undefined) return { item: withValue, header };
    }
  }

  /** Resolves to undefined if another consumer has removed the item. */
  #get(key: Uint8Array, scope: CallScope): Promise<KeyValue | undefined> {
    return retryThroughOutage(scope, (options) => this.#client.kv.get(key, options));
  }

  /**
   * Reads the first `limit` items. If the first key shows that the wrong order was assumed (by key or by create
   * revision), rereads in the other order.
   */
  async #read(limit: number, scope: CallScope): Promise<HeadPage> {
    const contents = await this.#readInOrder(limit, scope);
    const [first] = contents.items;
    if (first === undefined) return contents;
    const order = this.#keys.priorityOf(first.key) === undefined ? CREATE : KEY;
    if (order === this.#order) return contents;
    this.#order = order;
    return this.#readInOrder(limit, scope);
  }

  async #readInOrder(limit: number, scope: CallScope): Promise<HeadPage> {
    const order = { sortTarget: this.#order, sortOrder: RangeRequest_SortOrder.ASCEND };
    const hasValues = this.#order === KEY || this.#count <= ITEMS_WITH_VALUES_MAX;
    const request = {
      success: [
        getOp(prefixRange(this.#keys.itemPrefix), { limit, keysOnly: !hasValues, ...order }),
        getOp(prefixRange(this.#keys.claimPrefix), { keysOnly: true }),
      ],
    };
    const { responses, header } = await retryThroughOutage(scope, (options) =>
      this.#client.kv.txn(request, options),
    );
    const [items, claims] = responses.map(({ responseRange }) => responseRange);
    this.#count = items?.count ?? 0;
    return {
      items: items?.kvs ?? [],
      hasValues,
      claims: new Set(claims?.kvs.map(({ key }) => keyToString(key))),
      header,
    };
  }
}
