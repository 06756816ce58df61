/** Takes the place of `transport/`: connections with the states and errors of real ones, over modeled paths. */
import {
  CLUSTER_ID_METADATA,
  EtcdError,
  type EtcdStatus,
  GrpcCode,
  Member,
  MEMBER_ID_METADATA,
  type MethodDefinition,
  ResponseHeader,
  WRITE_RECORDED_METADATA,
} from "@kvorum/proto";
import type { Metadata } from "@grpc/grpc-js";
import { type Endpoint, parseEndpoint } from "../../net/endpoint.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import type { Connection, RequestMetadata, UnaryScope } from "../../transport/connection.ts";
import { ConnectionPool } from "../../transport/connection-pool.ts";
import { hasReachedHandler, LogPosition } from "../../transport/log-position.ts";
import {
  CLUSTER_ID,
  type ModelCluster,
  type ModelMember,
  type Reply,
  type Request,
} from "./model-cluster.ts";
import { type ModelPath, REFUSED_STREAM } from "./model-path.ts";
import { ModelStream } from "./model-stream.ts";

const NOT_CONNECTED = { code: GrpcCode.Unavailable, message: "No connection established" };
const DROPPED = { code: GrpcCode.Unavailable, message: "Connection dropped" };

function toMetadata(values: Readonly<Record<string, string>>): Metadata {
  return { get: (name: string) => (name in values ? [values[name]] : []) } as Metadata;
}

function toError({ code, message }: EtcdStatus, isRecorded = false): EtcdError {
  const metadata = toMetadata({ [WRITE_RECORDED_METADATA]: String(isRecorded) });
  return new EtcdError(code, message, { cause: Object.assign(new Error(message), { metadata }) });
}

export class ModelPool extends ConnectionPool {
  readonly opened: ModelConnection[] = [];
  /** The ID of each attempt of each put that has left the client, or undefined. */
  readonly attempts: Map<string, (string | undefined)[]> = new Map();
  readonly cluster: ModelCluster;
  readonly log: (line: string) => void;
  readonly #paths: readonly ModelPath[];

  constructor(cluster: ModelCluster, paths: readonly ModelPath[], log: (line: string) => void) {
    super({ endpoints: [] });
    this.cluster = cluster;
    this.log = log;
    this.#paths = paths;
  }

  override load(): Promise<void> {
    return Promise.resolve();
  }

  override close(): void {
    for (const connection of this.opened) connection.close();
  }

  override open(text: string): Connection {
    const connection = new ModelConnection(this, this.#paths.find(({ name }) => name === text)!);
    this.opened.push(connection);
    return connection as unknown as Connection;
  }
}

class ModelConnection {
  readonly endpoint: Endpoint;
  readonly handshakeMs = 2;
  readonly bytesRead = 0;
  position: LogPosition = new LogPosition();
  isReady = false;
  hasFailed = false;
  isClosed = false;
  isProxy = false;
  readonly #pool: ModelPool;
  readonly #path: ModelPath;
  readonly #listeners = new Set<() => void>();
  #member: ModelMember | undefined;
  #connectingSince: number | undefined;
  #streams = 0;

  constructor(pool: ModelPool, path: ModelPath) {
    this.endpoint = parseEndpoint(path.name, false);
    this.#pool = pool;
    this.#path = path;
  }

  get connectingMs(): number {
    return performance.now() - (this.#connectingSince ?? performance.now());
  }

  connect(): void {
    if (this.isReady || this.isClosed || this.#connectingSince !== undefined) return;
    this.#connectingSince = performance.now();
    this.#dial(this.handshakeMs);
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  failure(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  close(): void {
    this.isClosed = true;
    this.isReady = false;
  }

  drain(): void {
    this.isClosed = true;
  }

  exchange<Input, Output>(
    method: MethodDefinition<Input, Output>,
    input: Input,
    metadata: RequestMetadata,
    scope: CallScope,
  ): Promise<Output> {
    return this.unary(method, input, metadata, { scope });
  }

  async unary<Input, Output>(
    method: MethodDefinition<Input, Output>,
    input: Input,
    metadata: RequestMetadata,
    { scope, onHeaders }: UnaryScope,
  ): Promise<Output> {
    const { position } = this;
    const { cluster, log } = this.#pool;
    const request = this.#toRequest(method.name, input as object, metadata);
    const name = `${this.#path.name} ${request.method} ${request.key}`;
    if (request.key) log(`${name} is sent ${request.id ? "with" : "without"} an ID`);
    const reply = await scope.race(new Promise<Reply>((resolve) => this.#send(request, resolve)));
    const { status, memberId } = reply;
    log(`${name}: ${status?.message ?? "OK"} from ${memberId ?? "the path"}`);
    const error = status && toError(status, reply.isRecorded);
    this.isProxy ||= request.method === "Check" && status?.code === GrpcCode.Unimplemented;
    const isAnswered = request.isQuery && (error === undefined || hasReachedHandler(error));
    if (isAnswered || reply.position) position.update(reply.position, CLUSTER_ID.toString(16));
    if (error) throw error;
    if (memberId === undefined)
      return method.responseType.create({ header: ResponseHeader.create() } as Output);
    onHeaders?.(
      toMetadata({
        [CLUSTER_ID_METADATA]: String(CLUSTER_ID),
        [MEMBER_ID_METADATA]: String(memberId),
      }),
    );
    const header = ResponseHeader.create({ clusterId: CLUSTER_ID, memberId: BigInt(memberId) });
    const members = cluster.members.map(({ id, url }) =>
      Member.create({ ID: BigInt(id), clientURLs: [`http://${url}`] }),
    );
    return method.responseType.create({ header, members } as Output);
  }

  bidiStream({ name }: { name: string }, metadata: RequestMetadata, scope: CallScope): ModelStream {
    const request = { ...this.#toRequest(name, {}, metadata), isQuery: false };
    this.#pool.log(`${this.#path.name} ${name} is opened`);
    const stream = new ModelStream({
      request,
      members: this.#pool.cluster.members,
      send: (resolve) => this.#send(request, resolve),
      broken: { status: this.#path.proxy?.onBroken ?? DROPPED },
      toError: ({ status }) => toError(status!),
    });
    scope.onAbort(() => stream.cancel());
    return stream;
  }

  #toRequest(method: string, input: object, metadata: RequestMetadata): Request {
    const { key, linearizable = true } = input as { key?: Uint8Array; linearizable?: boolean };
    const { write, token, hasLeader = false, canFailOver = false } = metadata;
    const isProbe = method === "Check" || method === "MemberList";
    return {
      method,
      key: key?.[0] ? Buffer.from(key).toString() : "",
      needsQuorum: linearizable && method !== "Check" && method !== "Watch",
      id: write?.id,
      isQuery: method !== "Watch" && !write?.id && (isProbe || this.position.value === undefined),
      hasLeader,
      canFailOver,
      token,
    };
  }

  #send(request: Request, resolve: (reply: Reply) => void): void {
    const { attempts, cluster } = this.#pool;
    const path = this.#path;
    const respond = (reply: Reply): void => cluster.time.after(1, () => resolve(reply));
    if (!this.isReady) return respond({ status: NOT_CONNECTED });
    if (this.#streams >= path.streamsMax) {
      this.#disconnect();
      return respond({ status: NOT_CONNECTED });
    }
    if (request.method === "Put")
      attempts.set(request.key, [...(attempts.get(request.key) ?? []), request.id]);
    this.#streams++;
    const { position } = this;
    const end = (reply: Reply | "broken"): void => {
      if (position === this.position) this.#streams--;
      respond(reply === "broken" ? { status: DROPPED } : reply);
    };
    if (path.proxy === undefined) return this.#member!.receive(request, end);
    // A request that crosses a GOAWAY is refused.
    cluster.time.after(1, () =>
      position === this.position ? path.receive(request, end) : end({ status: REFUSED_STREAM }),
    );
  }

  /** The host of a frozen member accepts the connection, which is then hedged. */
  #dial(delayMs: number): void {
    const path = this.#path;
    this.#pool.cluster.time.after(delayMs, () => {
      if (this.isClosed) return;
      this.#member = path.proxy === undefined ? path.nextMember() : undefined;
      this.hasFailed = path.proxy === undefined && this.#member === undefined;
      this.isReady = !this.hasFailed && this.#member?.state !== "frozen";
      if (this.isReady) {
        const { position } = this;
        this.#connectingSince = undefined;
        (this.#member?.onDeath ?? path.onGoAway).add(
          () => position === this.position && this.#disconnect(),
        );
      } else this.#dial(this.hasFailed ? 300 : 750);
      this.#notify();
    });
  }

  #disconnect(): void {
    this.isReady = false;
    this.position = new LogPosition();
    this.#streams = 0;
    this.#pool.cluster.time.after(0, () => this.#notify());
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
