/** `watch --diff` and `watch --time`: print events in the format of `history`. */
import { type Event, Origin, type WatchResponse, EtcdError } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import type { Store } from "../../keyspace/pages.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import { changeJson, changeLine, changePatch } from "../../history/format-change.ts";
import { type Change, eventToChange } from "../../history/history.ts";
import { loadValueDiff } from "../../history/value-diff.ts";
import { loadSecretWarning } from "../../session/secret-warning.ts";

export type ResponsePrinter = (response: WatchResponse) => Promise<void>;

/**
 * Resolves event timestamps. Kvorum records the time of each revision. With other servers, live events get
 * their arrival time, and replayed events get none.
 */
class EventTimes {
  readonly #store: Store;
  #last: { readonly revision: number; readonly time: number | undefined } | undefined;
  #isSupported = true;
  /** The store revision when the watch started. Events after it are live. */
  #startRevision = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  setStartRevision(revision: number): void {
    this.#startRevision = revision;
  }

  /** Returns the time of a revision in Unix milliseconds. */
  async getTime(revision: number): Promise<number | undefined> {
    if (this.#last?.revision !== revision) {
      const arrival = revision > this.#startRevision ? Date.now() : undefined;
      this.#last = { revision, time: (await this.#queryTime(revision)) ?? arrival };
    }
    return this.#last.time;
  }

  async #queryTime(revision: number): Promise<number | undefined> {
    if (!this.#isSupported) return undefined;
    const { client, call } = this.#store;
    try {
      const { time } = await call((options) => client.history.revisionAt({ revision }, options));
      return time === 0 ? undefined : time;
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      this.#isSupported = false;
      return undefined;
    }
  }
}

export async function createChangePrinter(
  { flags, io, print, session }: CommandContext,
  store: Store,
  decoder: Decoder | undefined,
): Promise<ResponsePrinter> {
  const diffValues = flags.bool("diff") ? await loadValueDiff(decoder) : undefined;
  const times = flags.bool("time") ? new EventTimes(store) : undefined;
  const withTime = async (event: Event): Promise<Change> => {
    const change = eventToChange(event);
    const time = await times?.getTime(change.revision);
    return time === undefined ? change : { ...change, origin: Origin.create({ time }) };
  };
  const warnIfSecret = await loadSecretWarning({ flags, io }, (await session()).printer.format);
  return async (response) => {
    if (response.created) times?.setStartRevision(response.header?.revision ?? 0);
    for (const event of response.events) {
      const change = await withTime(event);
      warnIfSecret?.(change.before?.value, change.after?.value);
      await print({
        kind: "listing",
        lines: (style) =>
          diffValues === undefined
            ? [changeLine(change, 0, style, decoder)]
            : changePatch(change, diffValues, style),
        json: () => changeJson(change, decoder),
      });
    }
  };
}
