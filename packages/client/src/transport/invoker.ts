/**
 * Invokes RPCs: picks a connection, adds metadata, and retries when that is safe. Declarations that use grpc-js
 * types are tagged internal, which omits them from the published types, because the package bundles grpc-js
 * without its types.
 */
import { setMaxListeners } from "node:events";
import type { ClientDuplexStream, Metadata } from "@grpc/grpc-js";
import { type EtcdError, type MethodDefinition, EtcdErrors } from "@kvorum/proto";
import { CallScope } from "./call-scope.ts";
import type { Connection } from "./connection.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { type Invoke, LeaderCheck } from "./leader-check.ts";
import type { CallOptions, EndpointCheck, TransportOptions } from "./options.ts";
import { readStream } from "./read-stream.ts";
import {
  ATTEMPTS_MAX,
  backoffMs,
  canRetry,
  isEndpointFailure,
  isStaleToken,
  type RetryPolicy,
} from "./retry.ts";
import { toEtcdError } from "./to-etcd-error.ts";

const API_VERSION = "3.7";

export type TokenSource = (endpoint: string | undefined) => Promise<string | undefined>;

export class Invoker {
  readonly #options: TransportOptions;
  readonly #pool: ConnectionPool;
  readonly #closed = new AbortController();
  readonly #leaderCheck: LeaderCheck | undefined;
  #fetchToken: TokenSource | undefined;
  #token: Promise<string | undefined> | undefined;
  /** The endpoint that has rejected the last token in a call that no other endpoint could take. */
  #rejectedBy: string | undefined;

  constructor(options: TransportOptions) {
    this.#options = options;
    this.#pool = new ConnectionPool(options);
    if (options.failFast === true) {
      const invoke: Invoke = (method, request, callOptions) =>
        this.#unary(method, request, "nonRepeatable", callOptions);
      this.#leaderCheck = new LeaderCheck(options, () => this.endpoints, invoke);
    }
    // Every in-flight call adds a listener, and the number of calls is unlimited.
    setMaxListeners(0, this.#closed.signal);
  }

  get endpoints(): readonly string[] {
    return this.#pool.endpoints;
  }

  /** At least one endpoint is required. */
  setEndpoints(endpoints: readonly string[]): void {
    this.#pool.setEndpoints(endpoints);
  }

  /** Makes all subsequent calls carry a token from `source`. */
  useTokens(source: TokenSource): void {
    this.#fetchToken = source;
  }

  get commandTimeoutMs(): number | undefined {
    return this.#options.commandTimeoutMs;
  }

  get hasTokenSource(): boolean {
    return this.#fetchToken !== undefined;
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Fails all in-flight calls and streams with Canceled. */
  close(): void {
    this.#closed.abort();
    this.#pool.close();
  }

  scope(options: CallOptions, defaultTimeoutMs?: number): CallScope {
    const timeoutMs = options.timeoutMs ?? defaultTimeoutMs;
    return new CallScope(timeoutMs, options.signal, this.#closed.signal);
  }

  /** @internal */
  unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    policy: RetryPolicy,
    options: CallOptions & { readonly headers?: ExtraHeaders } = {},
  ): Promise<Response> {
    const call = (): Promise<Response> => this.#unary(method, request, policy, options);
    // The leader check needs a token, so applying it to the call that fetches the token would deadlock.
    if (this.#leaderCheck === undefined || options.withoutToken === true) return call();
    return this.#leaderCheck.run(call);
  }

  /** Builds the request message and passes it to the guard, which throws to reject it. */
  #applyGuard<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
  ): { readonly message: Request; readonly check: EndpointCheck | undefined } {
    const message = method.requestType.create(request);
    const check = this.#options.guard?.(method.path, message as object);
    return { message, check: typeof check === "function" ? check : undefined };
  }

  async #unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    policy: RetryPolicy,
    { headers, ...options }: CallOptions & { readonly headers?: ExtraHeaders },
  ): Promise<Response> {
    const { message, check } = this.#applyGuard(method, request);
    const scope = this.scope(options, this.commandTimeoutMs);
    const checked = { ...options, check };
    return this.withRetries(method.path, policy, scope, checked, (connection, metadata) => {
      for (const [name, value] of Object.entries(headers?.request ?? {})) metadata.set(name, value);
      return connection.unary(method, message, metadata, { scope, onHeaders: headers?.onResponse });
    });
  }

  /**
   * Yields the responses. Retries only before the first response, since a later retry would repeat responses.
   * Flow control applies backpressure from a slow consumer to the server.
   * @internal
   */
  async *serverStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    options: CallOptions = {},
    headers?: ExtraHeaders,
  ): AsyncGenerator<Response, void, void> {
    const { message, check } = this.#applyGuard(method, request);
    const scope = this.scope(options);
    const open = async (
      connection: Connection,
      metadata: Metadata,
    ): Promise<StartedStream<Response>> => {
      for (const [name, value] of Object.entries(headers?.request ?? {})) metadata.set(name, value);
      const stream = connection.serverStream(method, message, metadata, scope);
      if (headers !== undefined) stream.on("metadata", headers.onResponse);
      const iterator = readStream(stream, scope);
      return { iterator, first: await iterator.next() };
    };
    const { iterator, first } = await this.withRetries(
      method.path,
      method.options?.idempotency === "unknown" ? "nonRepeatable" : "repeatable",
      scope,
      { ...options, check },
      open,
    );
    try {
      for (let next = first; next.done !== true; next = await iterator.next()) {
        yield next.value;
      }
    } finally {
      await iterator.return();
    }
  }

  /**
   * Opens a bidirectional stream. The caller closes it, and reopens it after a failure.
   * @internal
   */
  async bidiStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    scope: CallScope,
    options: CallOptions,
  ): Promise<OpenStream<Request, Response>> {
    const connection = await this.#pool.acquire(scope, options.endpoint);
    const metadata = await this.#metadata(options);
    const stream = connection.bidiStream(method, metadata, scope);
    const responses = readStream(stream, scope);
    return { stream, responses, avoidEndpoint: () => this.#pool.avoid(connection) };
  }

  /** Runs `attempt` until it succeeds, fails permanently, or the scope is done. @internal */
  async withRetries<Result>(
    path: string,
    policy: RetryPolicy,
    scope: CallScope,
    options: CallOptions & { readonly check?: EndpointCheck | undefined },
    attempt: (connection: Connection, metadata: Metadata) => Promise<Result>,
  ): Promise<Result> {
    for (let count = 0; ; count++) {
      await this.#backOff(scope, count);
      const connection = await this.#pool.acquire(scope, options.endpoint);
      const { check } = options;
      if (check !== undefined) {
        await scope.pauseDeadlineDuring(() => check(connection.endpoint.text));
        scope.throwIfDone();
      }
      const metadata = await this.#metadata(options);
      try {
        return await attempt(connection, metadata);
      } catch (thrown) {
        const error = toEtcdError(thrown);
        this.#logFailure(path, connection, count, error);
        if (isEndpointFailure(error)) this.#pool.avoid(connection);
        if (count + 1 >= ATTEMPTS_MAX || !this.#shouldRetry(error, policy, options)) throw error;
      }
    }
  }

  /** Discards a rejected token, so that the next call gets a new one. */
  discardToken(): void {
    this.#token = undefined;
  }

  #shouldRetry(error: EtcdError, policy: RetryPolicy, options: CallOptions): boolean {
    if (isStaleToken(error) && this.hasTokenSource && options.withoutToken !== true) {
      this.discardToken();
      this.#rejectedBy = options.endpoint;
      return true;
    }
    // A certificate needs no renewal: users or roles changed while the request was in the log, and it had no effect.
    if (error.is(EtcdErrors.authOldRevision)) return true;
    const endpointCount = options.endpoint === undefined ? this.endpoints.length : 1;
    return canRetry(error, policy, endpointCount);
  }

  /** Logs the failure of a stream that is about to be reopened. */
  logStreamFailure(path: string, thrown: unknown): void {
    const error = toEtcdError(thrown).toRpcString();
    this.#options.log?.("warn", "stream failed; reconnecting", { method: path, error });
  }

  #logFailure(path: string, connection: Connection, attempt: number, error: EtcdError): void {
    this.#options.log?.("warn", "retrying of unary invoker failed", {
      target: connection.endpoint.text,
      method: path,
      attempt,
      error: error.toRpcString(),
    });
  }

  async #backOff(scope: CallScope, count: number): Promise<void> {
    const milliseconds = backoffMs(count, this.endpoints.length);
    if (milliseconds > 0) await scope.sleep(milliseconds);
    scope.throwIfDone();
  }

  async #metadata(options: CallOptions): Promise<Metadata> {
    const { Metadata } = await this.#pool.grpc();
    const metadata = new Metadata();
    metadata.set("client-api-version", API_VERSION);
    if (options.hasLeader === true) metadata.set("hasleader", "true");
    const token = options.withoutToken === true ? undefined : await this.#currentToken();
    if (token !== undefined && token !== "") metadata.set("token", token);
    return metadata;
  }

  async #currentToken(): Promise<string | undefined> {
    if (this.#fetchToken === undefined) return undefined;
    this.#token ??= this.#fetchToken(this.#rejectedBy);
    this.#rejectedBy = undefined;
    try {
      return await this.#token;
    } catch (error) {
      this.discardToken();
      throw error;
    }
  }
}

/** Additional metadata of a call. @internal */
export interface ExtraHeaders {
  readonly request: Readonly<Record<string, string>>;
  readonly onResponse: (metadata: Metadata) => void;
}

interface StartedStream<Response> {
  readonly iterator: AsyncGenerator<Response, void, void>;
  readonly first: IteratorResult<Response, void>;
}

/** @internal */
export interface OpenStream<Request, Response> {
  readonly stream: ClientDuplexStream<Request, Response>;
  readonly responses: AsyncGenerator<Response, void, void>;
  /** Makes the next call or stream prefer another endpoint. */
  avoidEndpoint(): void;
}
