import { EtcdError } from "@kvorum/proto";
import type { ClientOptions } from "./options.ts";
import { mayLackLeader } from "./retry.ts";
import type { Ask } from "../causes/find-no-leader.ts";
import type { NoLeaderError } from "../causes/no-leader-error.ts";

/** After this time, the reason for a slow answer may be a missing leader. */
const SLOW_ANSWER_MS = 1500;

/** Checks if the cluster lacks a leader when an answer is slow or a call fails. */
export class LeaderCheck {
  readonly #onWait: ClientOptions["onWait"];
  readonly #endpoints: () => readonly string[];
  readonly #ask: Ask;
  #search: Promise<NoLeaderError | undefined> | undefined;

  constructor({ onWait }: ClientOptions, endpoints: () => readonly string[], ask: Ask) {
    this.#onWait = onWait;
    this.#endpoints = endpoints;
    this.#ask = ask;
  }

  /** Makes a call. If it fails because there is no leader, its error has a `NoLeaderError` as cause. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    const stopNotice = this.#noticeSlowAnswer();
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof EtcdError) || !mayLackLeader(error)) throw error;
      const cause = await this.#findNoLeader();
      throw cause === undefined ? error : new EtcdError(error.code, error.message, { cause });
    } finally {
      stopNotice();
    }
  }

  /** Calls that fail together share one search. */
  async #findNoLeader(): Promise<NoLeaderError | undefined> {
    const { findNoLeader } = await import("../causes/find-no-leader.ts");
    this.#search ??= findNoLeader(this.#endpoints(), this.#ask).finally(() => {
      this.#search = undefined;
    });
    return this.#search;
  }

  /**
   * Calls `onWait` when the answer is slow because there is no leader. Returns a function that ends the
   * notice.
   */
  #noticeSlowAnswer(): () => void {
    const onWait = this.#onWait;
    if (onWait === undefined) return () => undefined;
    let isOver = false;
    const look = async (): Promise<void> => {
      const cause = await this.#findNoLeader();
      if (cause !== undefined && !isOver) onWait(cause);
    };
    const timer = setTimeout(() => void look(), SLOW_ANSWER_MS).unref();
    return () => {
      isOver = true;
      clearTimeout(timer);
      onWait(undefined);
    };
  }
}
