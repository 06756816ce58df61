/**
 * The past of a cluster's keys, as far as its servers know it. Kvorum's members remember every change with its time
 * and its author. etcd's remember changes until a compaction, and neither times nor authors.
 */
import {
  EMPTY_BYTES,
  type Event,
  Event_EventType,
  type KeyValue,
  type Origin,
} from "@kvorum/proto";
import type { KeyRange } from "../input/key-range.ts";
import type { Page, PageOptions } from "../keyspace/pages.ts";
import type { When } from "./time-spec.ts";

/** A revision, and when it was made. */
export interface Moment {
  readonly revision: number;
  /** Milliseconds since the Unix epoch; undefined if the server does not know it. */
  readonly time?: number | undefined;
}

export interface Change {
  readonly revision: number;
  readonly key: Uint8Array;
  /** The replaced or deleted version; undefined if the key did not exist. */
  readonly before: KeyValue | undefined;
  /** The new version; undefined if the key was deleted. */
  readonly after: KeyValue | undefined;
  readonly origin?: Origin | undefined;
}

export function changeOf({ type, kv, prevKv }: Event): Change {
  return {
    revision: kv?.modRevision ?? 0,
    key: kv?.key ?? EMPTY_BYTES,
    before: prevKv,
    after: type === Event_EventType.PUT ? kv : undefined,
  };
}

export interface PastPage extends Page {
  /** Where a key that the pages lack may have existed. */
  readonly unknown?: readonly KeyRange[];
}

export interface ChangeQuery {
  /** The first and the last revision, both included. Default: all that is known. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** The number of changes; the newest ones are kept. Default: all. */
  readonly limit?: number | undefined;
}

export interface Past {
  /** True if history outlives compactions, and changes have times and authors. */
  readonly isKept: boolean;
  /**
   * The revision that was the newest one then: before the first write, that of the empty store. Refuses times and
   * revisions that history does not reach.
   */
  moment(when: When): Promise<Moment>;
  /**
   * The oldest revision at which the range can be read. All later changes are known. Revision 0: all changes
   * ever.
   */
  beginning(range: KeyRange): Promise<Moment>;
  /** Changes, the newest first. */
  changes(range: KeyRange, query?: ChangeQuery): AsyncGenerator<Change, void, void>;
  /** The keys of a range in order, as they were at a revision. */
  pages(
    range: KeyRange,
    options: PageOptions & { readonly revision: number },
  ): AsyncGenerator<PastPage, void, void>;
  /** False if versions of that revision were purged or damaged. */
  isComplete(range: KeyRange, revision: number): Promise<boolean>;
}
