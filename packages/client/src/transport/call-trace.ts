/** Publishes the events of one call in the order of `TracingChannel.tracePromise`, which would also publish the response. */
import { AsyncResource } from "node:async_hooks";
import { EtcdError, EtcdErrors, isError } from "@kvorum/proto";
import { type AttemptMessage, type CallMessage, channels } from "../diagnostics/channels.ts";
import { isOutcomeUnknown } from "../diagnostics/errors.ts";
import type { CallScope } from "./call-scope.ts";
import { toEtcdError } from "./to-etcd-error.ts";

type EndAttempt = (error?: unknown) => void;

export class CallTrace {
  readonly #message: { -readonly [Field in keyof CallMessage]: CallMessage[Field] };
  readonly #attempts = new Set<EndAttempt>();
  /** Holds the stores that subscribers have bound. Hedges and reopened streams start from other contexts. */
  #context!: AsyncResource;

  constructor(method: string, kind: CallMessage["kind"]) {
    this.#message = { method, kind, attempts: 0, endpoint: undefined, outcome: undefined };
  }

  async unary<Result>(call: () => Promise<Result>): Promise<Result> {
    try {
      const result = await this.#start(call);
      this.#finish("ok");
      return result;
    } catch (error) {
      this.#fail(error);
      throw error;
    }
  }

  async *stream<Response>(
    responses: AsyncGenerator<Response, void, void>,
    scope: CallScope,
  ): AsyncGenerator<Response, void, void> {
    const read = (): Promise<IteratorResult<Response, void>> => responses.next();
    let unsubscribe: (() => void) | undefined;
    const cancel = (): void => {
      unsubscribe?.();
      this.#finish("canceled");
    };
    try {
      let next = await this.#start(read);
      // A consumer that has stopped reading never gets to the `finally` block.
      unsubscribe = scope.onAbort(cancel);
      for (; next.done !== true; next = await this.#context.runInAsyncScope(read)) yield next.value;
      if (!scope.isAborted) this.#finish("ok");
    } catch (error) {
      this.#fail(error);
      throw error;
    } finally {
      cancel();
      await responses.return();
    }
  }

  /** Traces an attempt. If it opens a stream, it lasts until the call ends. */
  async attempt<Result>(endpoint: string, sent: Promise<Result>): Promise<Result> {
    const end = this.startAttempt(endpoint);
    try {
      const result = await sent;
      if (this.#attempts.has(end)) this.#message.endpoint = endpoint;
      if (this.#message.kind === "unary") end();
      return result;
    } catch (error) {
      end(error);
      throw error;
    }
  }

  startAttempt(endpoint: string): EndAttempt {
    const call = this.#message;
    const attempt = ++call.attempts;
    const startedAt = performance.now();
    call.endpoint = endpoint;
    const end: EndAttempt = (thrown) => {
      if (!this.#attempts.delete(end)) return;
      const error = thrown === undefined ? undefined : toEtcdError(thrown);
      const durationMs = performance.now() - startedAt;
      const message: AttemptMessage = { call, attempt, endpoint, durationMs, error };
      this.#context.runInAsyncScope(() => channels.attempt.publish(message));
    };
    this.#attempts.add(end);
    return end;
  }

  #start<Result>(call: () => Promise<Result>): Promise<Result> {
    return channels.start.runStores(this.#message, () => {
      this.#context = new AsyncResource("kvorum:call");
      const result = call();
      channels.end.publish(this.#message);
      return result;
    });
  }

  #fail(thrown: unknown): void {
    const error = isError(thrown) ? thrown : toEtcdError(thrown);
    const isCanceled = error instanceof EtcdError && error.is(EtcdErrors.contextCanceled);
    if (isOutcomeUnknown(error)) this.#finish("unknown", error);
    else this.#finish(isCanceled ? "canceled" : "failed", error);
  }

  #finish(outcome: CallMessage["outcome"], error?: Error): void {
    const message = this.#message;
    if (message.outcome !== undefined) return;
    for (const end of this.#attempts) {
      end(message.kind === "stream" ? error : EtcdError.from(EtcdErrors.contextCanceled));
    }
    message.outcome = outcome;
    this.#context.runInAsyncScope(() => {
      if (error !== undefined) {
        message.error = error;
        channels.error.publish(message);
      }
      channels.asyncStart.publish(message);
      channels.asyncEnd.publish(message);
    });
  }
}
