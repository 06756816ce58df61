/**
 * Invokes RPCs under the failover policy of `router.ts`. Declarations that use grpc-js
 * types are tagged internal, which omits them from the published types, because the package bundles grpc-js
 * without its types.
 */
import { setMaxListeners } from "node:events";
import type { Metadata } from "@grpc/grpc-js";
import {
  Election,
  EtcdError,
  GrpcCode,
  isError,
  isMutation,
  KV,
  Lock,
  Maintenance,
  type MemberListRequest,
  type MemberListResponse,
  type MethodDefinition,
  type ResponseHeader,
  takesWriteId,
} from "@kvorum/proto";
import { isTracing } from "../diagnostics/channels.ts";
import { CallScope } from "../transport/call-scope.ts";
import { CallTrace } from "../transport/call-trace.ts";
import { CertificateStore } from "../transport/certificate-store.ts";
import type { ConnectionPool } from "../transport/connection-pool.ts";
import type {
  CallOptions,
  EndpointCheck,
  RetryPolicy,
  TransportOptions,
  WriteOptions,
} from "../transport/options.ts";
import { readStream } from "../transport/read-stream.ts";
import { type Invoke, LeaderCheck } from "./leader-check.ts";
import { ResumingStream, type StreamHandler } from "./resuming-stream.ts";
import { type CallSpec, RetryingCall, type Send } from "./retrying-call.ts";
import { Router } from "./router.ts";
import type { TokenSource } from "./token-cache.ts";

/** Every response of this service lists the members. */
const CLUSTER_SERVICE = "/etcdserverpb.Cluster/";

interface OpenedStream<Response> {
  readonly iterator: AsyncGenerator<Response, void, void>;
  readonly first: IteratorResult<Response, void>;
}

export class Invoker {
  readonly #options: TransportOptions;
  readonly #router: Router;
  readonly #closed = new AbortController();
  readonly #leaderCheck: LeaderCheck | undefined;
  #hasWritten = false;

  /** The simulator supplies its own `pool`. @internal */
  constructor(options: TransportOptions, pool?: ConnectionPool) {
    this.#options = options;
    const expectsWrites = (): boolean => this.#hasWritten;
    const { tls, log } = options;
    const closed = this.#closed.signal;
    const onChange = (): void => this.#router.onNewCertificates();
    const certificates = tls ? new CertificateStore(tls, { closed, log, onChange }) : undefined;
    this.#router = new Router({ ...options, expectsWrites, certificates }, closed, pool);
    if (options.failFast === true) {
      const invoke: Invoke = (method, request, callOptions) =>
        this.#unary(method, request, "nonRepeatable", callOptions);
      this.#leaderCheck = new LeaderCheck(options, () => this.endpoints, invoke);
    }
    // Every in-flight call adds a listener, and the number of calls is unlimited.
    setMaxListeners(0, this.#closed.signal);
  }

  get endpoints(): readonly string[] {
    return this.#router.endpoints.names;
  }

  /** False if the only endpoint is a member's own URL, so that a stream has nowhere else to go. */
  get mayMove(): boolean {
    return !this.#router.endpoints.isDirect;
  }

  /** Describes the cluster from which the application may have learned `revision`, or returns undefined. @internal */
  findOrigin(revision: number): Pick<ResponseHeader, "clusterId" | "revision"> | undefined {
    const { clusterId, lastClusterId, revisionMax } = this.#router.endpoints;
    if (!(revision >= 1 && revision <= revisionMax)) return undefined;
    return { clusterId: clusterId === lastClusterId ? lastClusterId : 0n, revision };
  }

  /** At least one endpoint is required. */
  setEndpoints(endpoints: readonly string[]): void {
    this.#router.endpoints.replace(endpoints);
    this.#router.monitor.start();
  }

  /** Makes all subsequent calls carry a token from `source`. */
  useTokens(source: TokenSource): void {
    this.#router.tokens.use(source);
  }

  /** @internal */
  get usesTokens(): boolean {
    return this.#router.tokens.hasSource;
  }

  get commandTimeoutMs(): number | undefined {
    return this.#options.commandTimeoutMs;
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Fails all in-flight calls and streams with Canceled. */
  close(): void {
    this.#closed.abort();
    this.#router.close();
  }

  scope(options: CallOptions, defaultTimeoutMs?: number): CallScope {
    const timeoutMs = options.timeoutMs ?? defaultTimeoutMs;
    const { parent, signal } = options;
    if (signal !== undefined && typeof signal?.addEventListener !== "function") {
      throw new TypeError("signal must be an AbortSignal, such as controller.signal");
    }
    const closed = this.#closed.signal;
    return parent?.child(timeoutMs, signal, closed) ?? new CallScope(timeoutMs, signal, closed);
  }

  /** @internal */
  unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    policy: RetryPolicy,
    options: WriteOptions & { readonly headers?: ExtraHeaders } = {},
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
    { headers, ...options }: WriteOptions & { readonly headers?: ExtraHeaders },
  ): Promise<Response> {
    const { message, check } = this.#applyGuard(method, request);
    const { path } = method;
    const isWrite = isMutation(path, message as object);
    const renewalMs = options.renewsTimeout === true && !isWrite ? options.timeoutMs : undefined;
    const encoded = isWrite ? encodeOnce(method, message) : method;
    const { onMembers } = this.#options;
    const listsMembers =
      onMembers !== undefined &&
      path.startsWith(CLUSTER_SERVICE) &&
      (isWrite || options.hasLeader === true || (message as MemberListRequest).linearizable);
    const takesId = isWrite && takesWriteId(path);
    this.#hasWritten ||= takesId;
    return this.#run<Response>({
      path,
      isWrite,
      takesId,
      // A compaction and a change of the cluster wait for their response, because the member may still be at work.
      isLong: isWrite && policy !== "repeatable" && (!takesId || path === KV.compact.path),
      onResult: listsMembers
        ? (list, endpoint) => onMembers(list as MemberListResponse, endpoint)
        : undefined,
      isRepeatable: policy === "repeatable",
      isOpenEnded: path === Lock.lock.path || path === Election.campaign.path,
      options,
      check,
      request: message as object,
      requestBytes: () => encoded.requestType.encode(message).length,
      send: (connection, metadata, scope) =>
        connection.unary(
          encoded,
          message,
          headers ? { ...metadata, extra: headers.request } : metadata,
          { scope, renewalMs, onHeaders: headers?.onResponse },
        ),
    });
  }

  #run<Result>(spec: CallSpec<Result>): Promise<Result> {
    const scope = this.scope(spec.options, this.commandTimeoutMs);
    const trace = isTracing() ? new CallTrace(spec.path, "unary") : undefined;
    const call = new RetryingCall(this.#router, spec, scope, trace);
    return trace?.unary(() => call.run()) ?? call.run();
  }

  /** Runs an exchange that changes nothing, with the retries of a unary read. @internal */
  read<Result>(path: string, options: WriteOptions, send: Send<Result>): Promise<Result> {
    const isRepeatable = options.retry !== "nonRepeatable";
    const spec = { path, isWrite: false, isRepeatable, isOpenEnded: false, options, send };
    return this.#run({ ...spec, isLong: false });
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
    const { path } = method;
    const scope = this.scope(options);
    const trace = isTracing() ? new CallTrace(path, "stream") : undefined;
    let received: Metadata | undefined;
    const spec: CallSpec<OpenedStream<Response>> = {
      path,
      isLong: path === Maintenance.snapshot.path,
      isWrite: isMutation(path, message as object),
      isRepeatable: method.options?.idempotency !== "unknown",
      isOpenEnded: true,
      request: message as object,
      options,
      check,
      send: async (connection, metadata, attemptScope) => {
        const stream = connection.serverStream(
          method,
          message,
          { ...metadata, extra: headers?.request },
          attemptScope,
        );
        stream.on("metadata", (value: Metadata) => (received = value));
        const iterator = readStream(stream, attemptScope);
        return { iterator, first: await iterator.next() };
      },
    };
    const call = new RetryingCall(this.#router, spec, scope, trace);
    async function* read(): AsyncGenerator<Response, void, void> {
      const { iterator, first } = await call.run();
      try {
        if (received !== undefined) headers?.onResponse(received);
        for (let next = first; next.done !== true; next = await iterator.next()) {
          yield next.value;
        }
      } catch (error) {
        throw error instanceof EtcdError ? call.explainInterruption(error) : error;
      } finally {
        await iterator.return();
      }
    }
    yield* trace?.stream(read(), scope) ?? read();
  }

  /** @internal */
  bidiStream<Request, Response extends { header?: ResponseHeader | undefined }>(
    method: MethodDefinition<Request, Response>,
    options: CallOptions,
    handler: StreamHandler<Request, Response>,
  ): ResumingStream<Request, Response> {
    return new ResumingStream(this.#router, method, options, handler);
  }
}

/** The caller may reuse its buffers, and the cluster would take an attempt with other bytes for another write. */
function encodeOnce<Request, Response>(
  method: MethodDefinition<Request, Response>,
  message: Request,
): MethodDefinition<Request, Response> {
  try {
    const bytes = method.requestType.encode(message);
    return { ...method, requestType: { ...method.requestType, encode: () => bytes } };
  } catch (cause) {
    const reason = isError(cause) ? cause.message : String(cause);
    throw new EtcdError(GrpcCode.Internal, `Request message serialization failure: ${reason}`, {
      cause,
    });
  }
}

/** Additional metadata of a call. @internal */
export interface ExtraHeaders {
  readonly request: Readonly<Record<string, string>>;
  readonly onResponse: (metadata: Metadata) => void;
}
