/**
 * Access to a cluster's key history. Kvorum members retain every change with its timestamp and author. etcd
 * members retain changes only until compaction, without timestamps or authors.
 */
import {
  EMPTY_BYTES,
  type Event,
  Event_EventType,
  type KeyRange,
  type KeyValue,
  type Origin,
} from "@kvorum/proto";
import type { Page, PageOptions } from "../keyspace/pages.ts";
import { formatZonedTime, type TimeSpec } from "@kvorum/proto/time";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";

export interface HistoryPoint {
  readonly revision: number;
  /** Milliseconds since the Unix epoch; undefined if the server does not know it. */
  readonly time?: number | undefined;
  /** Set for the start of the history if the user may not read the revisions before it. */
  readonly isRestricted?: boolean;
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

export function eventToChange({ type, kv, prevKv }: Event): Change {
  return {
    revision: kv?.modRevision ?? 0,
    key: kv?.key ?? EMPTY_BYTES,
    before: prevKv,
    after: type === Event_EventType.PUT ? kv : undefined,
  };
}

export interface HistoryPage extends Page {
  /** Key ranges whose state at this revision is unknown: the pages may omit keys that existed in them. */
  readonly unknown?: readonly KeyRange[];
}

export interface ChangeQuery {
  /** The first and last revision, inclusive. Default: all available history. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** The maximum number of changes, counted from the newest. Default: no limit. */
  readonly limit?: number | undefined;
}

export interface History {
  /** True if history survives compaction and changes have timestamps and authors. */
  readonly survivesCompaction: boolean;
  /**
   * Resolves to the revision that was current at `when`. A time before the first write resolves to the revision of the
   * empty store. Rejects times and revisions outside the available history.
   */
  resolve(when: TimeSpec): Promise<HistoryPoint>;
  /**
   * Returns the oldest revision at which the range can be read. All later changes are available. Revision 0
   * means that the history is complete.
   */
  oldest(range: KeyRange): Promise<HistoryPoint>;
  /** Yields changes, newest first. */
  changes(range: KeyRange, query?: ChangeQuery): AsyncGenerator<Change, void, void>;
  /** Yields the keys of a range in order, as of a revision. */
  pages(
    range: KeyRange,
    options: PageOptions & { readonly revision: number },
  ): AsyncGenerator<HistoryPage, void, void>;
  /** False if versions at that revision were purged or are corrupt. */
  isComplete(range: KeyRange, revision: number): Promise<boolean>;
}

/** Formats a revision with its time, e.g. `revision 120 of 2026-12-21 14:00:03 +01:00`. */
export function formatHistoryPoint({ revision, time }: HistoryPoint): string {
  return time === undefined
    ? `revision ${revision}`
    : `revision ${revision} of ${formatZonedTime(time)}`;
}

/** Says where the history starts and, if the rest is hidden from the user, why. */
export function formatHistoryStart(start: HistoryPoint): string {
  const text = `starts at ${formatHistoryPoint(start)}`;
  if (start.isRestricted !== true) return text;
  return (
    `${text} for this user, who is not known to have had read permission for the whole range before then; ` +
    "a user with the root role can read further back"
  );
}

export class HistoryUnavailableError extends CtlError {
  override readonly name = "HistoryUnavailableError";

  /** `requested` describes the requested time or revision. */
  constructor(requested: string, oldest: HistoryPoint) {
    super(ExitCode.error, `${requested} is too old: history ${formatHistoryStart(oldest)}`);
  }
}

/**
 * No revision timestamps exist for the requested time, because it precedes a restore from backup or an upgrade from
 * 0.1.0.
 */
export class NoTimestampsError extends CtlError {
  override readonly name = "NoTimestampsError";

  constructor(time: string) {
    super(
      ExitCode.error,
      `no revision timestamps were recorded at ${time}: specify a revision instead`,
    );
  }
}
