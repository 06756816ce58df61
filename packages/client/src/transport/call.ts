/** One gRPC call on one HTTP/2 stream, which is never retried. It ends when its scope does. */
import type { Metadata, ServiceError } from "@grpc/grpc-js";
import { GrpcCode, grpcCodeName, isError, type MethodDefinition, unpooled } from "@kvorum/proto";
import type { CallKind } from "./call-queue.ts";
import type { CallScope } from "./call-scope.ts";
import type { GrpcSession, RawCall } from "./grpc-js-adapter.ts";

export const API_VERSION = "3.7";

const SEND_BYTES_MAX = 2 * 1024 * 1024;
/** A message follows its compression flag and its length. The client offers no compression. */
const PREFIX_BYTES = 5;
/** `grpc-timeout` has at most eight digits. */
const TIMEOUT_MS_MAX = 99_999_999;
const REFUSED_STREAM = 7;

interface Status {
  readonly code: number;
  readonly details: string;
  /** True if the call was canceled while it waited for a stream. */
  readonly isWithdrawn?: boolean;
}

type Session = Pick<GrpcSession, "startCall" | "cancelCall">;

export interface CallSettings {
  readonly metadata: Metadata;
  readonly scope: CallScope;
  readonly kind: CallKind;
  readonly maxSendBytes: number | undefined;
}

export interface CallListener<Response> {
  readonly onHeaders: (headers: Metadata) => void;
  readonly onResponse: (response: Response) => void;
  /** Called once, and never from within a method of the call. */
  readonly onEnd: (error: ServiceError | undefined) => void;
}

export function toFrame(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame.writeUInt8(0);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

export class Call<Request = never, Response = unknown> {
  readonly scope: CallScope;
  readonly kind: CallKind;
  /** Tells the channel that the call has ended. */
  onRelease: (() => void) | undefined;
  readonly #method: MethodDefinition<Request, Response>;
  readonly #settings: CallSettings;
  readonly #listener: CallListener<Response>;
  readonly #unsubscribe: () => void;
  #session: Session | undefined;
  #raw: RawCall | undefined;
  /** The operations that precede `start`. */
  readonly #backlog: ((raw: RawCall) => void)[] = [];
  /** A local failure takes precedence over a status that is on its way. */
  #status: Status | undefined;

  constructor(
    method: MethodDefinition<Request, Response>,
    settings: CallSettings,
    listener: CallListener<Response>,
  ) {
    this.scope = settings.scope;
    this.kind = settings.kind;
    this.#method = method;
    this.#settings = settings;
    this.#listener = listener;
    this.#unsubscribe = this.scope.onEnd(() => this.cancel());
    if (this.scope.isExpired) this.cancel();
  }

  start(session: Session): void {
    if (this.#status !== undefined) return;
    // The timer of a call that has waited may be overdue.
    if (this.scope.isExpired) return this.cancel();
    this.#session = session;
    const { metadata } = this.#settings;
    const { remainingMs, isBackground } = this.scope;
    if (!isBackground && remainingMs <= TIMEOUT_MS_MAX) {
      metadata.set("grpc-timeout", `${remainingMs}m`);
    }
    try {
      this.#raw = session.startCall(this.#method.path, metadata, {
        onReceiveMetadata: this.#listener.onHeaders,
        onReceiveMessage: (frame) => this.#receive(frame),
        onReceiveStatus: (status) => {
          // A write to a refused stream may fail first, with another text.
          const isRefused = status.rstCode === REFUSED_STREAM;
          this.#finish(isRefused ? { ...status, details: "Stream refused by server" } : status);
        },
      });
    } catch {
      return this.refuse();
    }
    for (const operation of this.#backlog.splice(0)) operation(this.#raw);
  }

  write(request: Request): void {
    const maxSendBytes = this.#settings.maxSendBytes ?? SEND_BYTES_MAX;
    let message: Uint8Array;
    try {
      message = this.#method.requestType.encode(request);
    } catch (error) {
      return this.#fail(
        GrpcCode.Internal,
        describe("Request message serialization failure", error),
      );
    }
    if (maxSendBytes !== -1 && message.length > maxSendBytes) {
      const details = `trying to send message larger than max (${maxSendBytes})`;
      return this.#fail(GrpcCode.ResourceExhausted, details);
    }
    const frame = toFrame(message);
    this.#run((raw) => raw.sendMessageWithContext({}, frame));
  }

  /** Tells the server that no request follows. */
  end(): void {
    this.#run((raw) => raw.halfClose());
  }

  /** Asks for one response. */
  read(): void {
    this.#run((raw) => raw.startRead());
  }

  cancel(): void {
    this.#fail(GrpcCode.Canceled, "Cancelled on client");
  }

  /** Ends a call that has not started, with a status which proves that. */
  refuse(): void {
    this.#fail(GrpcCode.Unavailable, "No connection established");
  }

  #run(operation: (raw: RawCall) => void): void {
    if (this.#status !== undefined) return;
    if (this.#raw === undefined) this.#backlog.push(operation);
    else operation(this.#raw);
  }

  #receive(frame: Buffer): void {
    let response: Response;
    try {
      if (frame[0] !== 0) throw new Error("the message is compressed");
      // The response's keys and values are views, which the application may keep.
      const message = frame.subarray(PREFIX_BYTES);
      const isPooled = frame.buffer.byteLength > 2 * frame.length;
      response = this.#method.responseType.decode(isPooled ? unpooled(message) : message);
    } catch (error) {
      return this.#fail(GrpcCode.Internal, describe("Response message parsing error", error));
    }
    this.#listener.onResponse(response);
  }

  #fail(code: number, details: string): void {
    if (this.#status !== undefined) return;
    const isWithdrawn = this.#raw === undefined && code === GrpcCode.Canceled;
    const status = (this.#status = isWithdrawn
      ? { code, details, isWithdrawn }
      : { code, details });
    if (this.#raw !== undefined) this.#session!.cancelCall(this.#raw, code, details);
    else queueMicrotask(() => this.#finish(status));
  }

  #finish(received: Status): void {
    const status = (this.#status ??= received);
    this.#unsubscribe();
    this.#listener.onEnd(status.code === GrpcCode.OK ? undefined : toError(status));
    this.onRelease?.();
  }
}

function describe(step: string, error: unknown): string {
  return `${step}: ${isError(error) ? error.message : String(error)}`;
}

/** Follows the errors of grpc-js, as in `4 DEADLINE_EXCEEDED: …`, but formats no stack trace, which is slow with source maps. */
function toError(status: Status): ServiceError {
  const name = status.code === GrpcCode.Canceled ? "Cancelled" : grpcCodeName(status.code);
  const label = `${status.code} ${name.replaceAll(/\B[A-Z]/g, "_$&").toUpperCase()}`;
  return Object.assign(new Error(`${label}: ${status.details}`), status) as ServiceError;
}
