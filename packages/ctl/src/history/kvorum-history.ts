/** History that Kvorum members retain across compactions, with timestamps and authors. */
import { EtcdError, EtcdErrors, GrpcCode, type KeyRange } from "@kvorum/proto";
import { commandError, type CtlError } from "../ctl-error.ts";
import type { PageOptions, Store } from "../keyspace/pages.ts";
import {
  HistoryUnavailableError,
  NoTimestampsError,
  type Change,
  eventToChange,
  type ChangeQuery,
  type HistoryPoint,
  type History,
  type HistoryPage,
} from "./history.ts";
import type { HistorySource } from "./history-source.ts";
import { formatZonedTime, type TimeSpec } from "@kvorum/proto/time";
import { streamWithBackoff, withBackoff } from "../keyspace/back-off.ts";

const timeOrUndefined = (time: number): number | undefined => (time === 0 ? undefined : time);

export class KvorumHistory implements History {
  readonly survivesCompaction = true;
  readonly #store: Store;
  readonly #oldest: HistoryPoint;
  readonly #callOptions: { readonly endpoint?: string };

  constructor(store: Store, { reach, endpoint }: HistorySource) {
    this.#store = withBackoff(store);
    this.#oldest = {
      revision: reach.revision,
      time: timeOrUndefined(reach.time),
      isRestricted: reach.restricted,
    };
    this.#callOptions = endpoint === undefined ? {} : { endpoint };
  }

  async resolve(when: TimeSpec): Promise<HistoryPoint> {
    const { client, call } = this.#store;
    if ((when.revision ?? Infinity) < this.#oldest.revision) throw this.#unavailableError(when);
    try {
      const { revision = 0, time = 0 } = when;
      const found = await call((options) =>
        client.history.revisionAt({ revision, time }, { ...options, ...this.#callOptions }),
      );
      if (found.revision < this.#oldest.revision) throw this.#unavailableError(when);
      return { revision: found.revision, time: timeOrUndefined(found.time) };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      if (error.is(EtcdErrors.compacted)) throw this.#unavailableError(when);
      const isAmbiguous = error.code === GrpcCode.FailedPrecondition && error.status === undefined;
      throw isAmbiguous ? commandError(error.message) : error;
    }
  }

  oldest(): Promise<HistoryPoint> {
    return Promise.resolve(this.#oldest);
  }

  async *changes(range: KeyRange, query: ChangeQuery = {}): AsyncGenerator<Change, void, void> {
    const { from = 0, to = 0, limit = 0 } = query;
    if (from !== 0 && from < this.#oldest.revision) {
      throw this.#unavailableError({ revision: from });
    }
    const responses = streamWithBackoff(() =>
      this.#store.client.history.changes(
        {
          ...range,
          fromRevision: from,
          toRevision: to,
          limit,
          newestFirst: true,
          prevKv: true,
        },
        this.#callOptions,
      ),
    );
    for await (const { changes } of responses) {
      for (const { event, origin } of changes) {
        if (event !== undefined) yield { ...eventToChange(event), origin };
      }
    }
  }

  async *pages(
    range: KeyRange,
    { revision, keysOnly = false }: PageOptions & { readonly revision: number },
  ): AsyncGenerator<HistoryPage, void, void> {
    if (revision < this.#oldest.revision) throw this.#unavailableError({ revision });
    const responses = this.#rangeAt({ ...range, revision, keysOnly });
    // Hold back one page, so that `more` tells the caller whether another follows.
    let last: HistoryPage = { revision, kvs: [], more: false };
    for await (const { kvs, unknown } of responses) {
      if (unknown.length > 0) last = { ...last, unknown };
      if (kvs.length === 0) continue;
      if (last.kvs.length > 0) yield { ...last, more: true };
      last = { ...last, kvs };
    }
    yield last;
  }

  async isComplete(range: KeyRange, revision: number): Promise<boolean> {
    const request = {
      key: range.key,
      rangeEnd: range.rangeEnd,
      revision,
      keysOnly: true,
      limit: 1,
    };
    for await (const { unknown } of this.#rangeAt(request)) {
      return unknown.length === 0;
    }
    return true;
  }

  #rangeAt(request: Parameters<Store["client"]["history"]["rangeAtStream"]>[0]) {
    const { history } = this.#store.client;
    return streamWithBackoff(() => history.rangeAtStream(request, this.#callOptions));
  }

  #unavailableError({ revision, time }: TimeSpec): CtlError {
    if (
      revision === undefined &&
      this.#oldest.time === undefined &&
      this.#oldest.isRestricted !== true
    ) {
      return new NoTimestampsError(formatZonedTime(time));
    }
    const requested = revision === undefined ? formatZonedTime(time) : `revision ${revision}`;
    return new HistoryUnavailableError(requested, this.#oldest);
  }
}
