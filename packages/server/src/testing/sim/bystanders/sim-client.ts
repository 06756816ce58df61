/** A client that reconnects, logs in, retries and moves to its next endpoint as etcd's Go client does. */
import { type ApiMethod, Auth, EtcdErrors, FAILOVER_REFUSAL, GrpcCode } from "@kvorum/proto";
import { RpcError } from "../../../transport/rpc/status.ts";
import type { SimClock } from "../sim-clock.ts";
import { type EvidenceSink, getCallKind } from "./evidence-sink.ts";
import {
  CONNECTION_LOST,
  GrpcConnection,
  type GrpcStream,
  type Reading,
  STREAM_REFUSED,
} from "./grpc-connection.ts";
import type { SimSocket } from "./sim-socket.ts";

/** The default of etcdctl's `--command-timeout`, which applications commonly use too. */
export const TIMEOUT_MS = 5_000;
export const RETRY_MS = 25;
const POLL_MS_MAX = 100;
/** gRPC waits this long after a connection that closed before it was ready. */
const BACKOFF_MS = 1_000;
const HANDSHAKE_POLL_MS = 1;
const FAST_READING: Reading = { windowBytes: 4 * 1024 * 1024, bytesPerSecond: Infinity };
const TIMED_OUT = new RpcError(GrpcCode.DeadlineExceeded, "context deadline exceeded");

export interface SimClientOptions {
  readonly clock: SimClock;
  /** Returns undefined if the connection is refused. `moves` counts the endpoints that the client has left. */
  readonly dial: (moves: number) => SimSocket | undefined;
  /** Also the password. Undefined while authentication is off. */
  readonly user: string | undefined;
  readonly reading?: Reading | undefined;
  readonly evidence: EvidenceSink;
}

export interface ClientStream<Request> {
  send(request: Partial<Request>): void;
  cancel(): void;
  /** Resolves to the error, if any, once the stream has ended other than by `cancel`. */
  readonly ended: Promise<RpcError | undefined>;
}

export class SimClient {
  readonly #options: SimClientOptions;
  #connection: GrpcConnection | undefined;
  #token: string | undefined;
  #dialedMs = 0;
  #moves = 0;
  #isClosed = false;

  constructor(options: SimClientOptions) {
    this.#options = options;
  }

  /** Resolves to the last response of a unary call or a server stream. Rejects with `RpcError`. */
  async call<Request, Response>(
    method: ApiMethod<Request, Response>,
    request: Partial<Request>,
    timeoutMs: number = TIMEOUT_MS,
  ): Promise<Response> {
    const { clock, evidence } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      try {
        if (method.path !== Auth.authenticate.path) await this.#logIn(deadlineMs);
        return await this.#attempt(method, request, deadlineMs);
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        const kind = getCallKind(method);
        evidence.addError(error.message, kind);
        const isRetried =
          this.#dropsToken(error) ||
          error === STREAM_REFUSED ||
          error.code === GrpcCode.Canceled ||
          (kind === "read" && error.code === GrpcCode.Unavailable);
        if (!isRetried || this.#isClosed) throw error;
        await clock.sleep(RETRY_MS);
      }
    }
  }

  /** Opens a stream without a deadline, as soon as the client is connected and logged in. */
  async open<Request, Response>(
    method: ApiMethod<Request, Response>,
    onResponse: (response: Response) => void,
  ): Promise<ClientStream<Request>> {
    const { clock, evidence } = this.#options;
    // The Go client logs in again for each stream, because a stream cannot replace its token.
    this.#token = undefined;
    const connection = await this.#logIn(Infinity)
      .then(() => this.#connect(Infinity))
      .catch((error: unknown) => {
        if (error instanceof RpcError) return error;
        throw error;
      });
    if (connection instanceof RpcError) {
      return { send() {}, cancel() {}, ended: clock.sleep(RETRY_MS).then(() => connection) };
    }
    let stream: GrpcStream;
    const ended = new Promise<RpcError | undefined>((resolve) => {
      stream = connection.open(method.path, this.#getMetadata(Infinity), {
        onMessage: (bytes) => onResponse(method.responseType.decode(bytes)),
        onEnd: (error) => {
          if (error !== undefined) evidence.addError(error.message, getCallKind(method));
          this.#leaveIfRedirected(connection, error);
          resolve(error);
        },
      });
    });
    return {
      send: (request) => stream.send(encode(method, request), !method.requestStream),
      cancel: () => stream.cancel(),
      ended,
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  /** The Go client has a connection to each endpoint, and takes the next for each attempt. */
  #leaveIfRedirected(connection: GrpcConnection, error: RpcError | undefined): void {
    if (connection !== this.#connection || !error?.message.startsWith(FAILOVER_REFUSAL)) return;
    this.#connection = undefined;
    this.#moves++;
  }

  #dropsToken({ message }: RpcError): boolean {
    if (message !== EtcdErrors.invalidAuthToken.message) return false;
    this.#token = undefined;
    return true;
  }

  async #logIn(deadlineMs: number): Promise<void> {
    const { user: name } = this.#options;
    if (name === undefined || this.#token !== undefined) return;
    const request = { name, password: name };
    this.#token = (await this.#attempt(Auth.authenticate, request, deadlineMs)).token;
  }

  async #connect(deadlineMs: number): Promise<GrpcConnection> {
    const { clock, dial, reading = FAST_READING } = this.#options;
    for (let pollMs = HANDSHAKE_POLL_MS; ; pollMs = Math.min(2 * pollMs, POLL_MS_MAX)) {
      if (this.#isClosed) throw CONNECTION_LOST;
      if (clock.monotonicMs() >= deadlineMs) throw TIMED_OUT;
      if (this.#connection?.isReady === true) return this.#connection;
      const backsOff =
        this.#connection?.wasReady === false && clock.monotonicMs() < this.#dialedMs + BACKOFF_MS;
      if (this.#connection?.isClosing !== false && !backsOff) {
        this.#dialedMs = clock.monotonicMs();
        const socket = dial(this.#moves);
        if (socket === undefined) this.#moves++;
        this.#connection = socket && new GrpcConnection(socket, clock, reading);
      }
      await clock.sleep(pollMs);
    }
  }

  async #attempt<Request, Response>(
    method: ApiMethod<Request, Response>,
    request: Partial<Request>,
    deadlineMs: number,
  ): Promise<Response> {
    const { clock } = this.#options;
    const connection = await this.#connect(deadlineMs);
    const timeoutMs = deadlineMs - clock.monotonicMs();
    return new Promise((resolve, reject) => {
      let last: Buffer = Buffer.alloc(0);
      const timer = clock.setTimer(timeoutMs, () => {
        stream.cancel();
        reject(TIMED_OUT);
      });
      const stream = connection.open(method.path, this.#getMetadata(timeoutMs), {
        onMessage: (bytes) => (last = bytes),
        onEnd: (error) => {
          timer.cancel();
          this.#leaveIfRedirected(connection, error);
          if (error === undefined) resolve(method.responseType.decode(last));
          else reject(error);
        },
      });
      stream.send(encode(method, request), true);
    });
  }

  #getMetadata(timeoutMs: number): Record<string, string> {
    return {
      "user-agent": "grpc-go",
      "client-api-version": "3.7",
      ...(this.#token !== undefined && { token: this.#token }),
      ...(timeoutMs < Infinity && { "grpc-timeout": `${Math.ceil(timeoutMs)}m` }),
    };
  }
}

function encode<Request>(
  { requestType }: ApiMethod<Request, unknown>,
  request: Partial<Request>,
): Uint8Array {
  return requestType.encode(requestType.create(request));
}
