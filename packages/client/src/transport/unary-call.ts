/**
 * A unary call on a grpc-js channel, with the results of `Client.makeUnaryRequest`. That method captures a stack trace for
 * every call, and formats two for each failure. With source maps enabled, this delays a failover by tens of milliseconds.
 */
import type { ChannelInterface, Metadata, ServiceError, StatusObject } from "@grpc/grpc-js";
import { GrpcCode, grpcCodeName, isError, type MethodDefinition } from "@kvorum/proto";

type Call = ReturnType<ChannelInterface["createCall"]>;
type Status = Pick<StatusObject, "code" | "details">;

export type UnaryCallback<Response> = (error: ServiceError | null, response?: Response) => void;

const OK: Status["code"] = GrpcCode.OK;
const NO_RESPONSE: Status = { code: GrpcCode.Unimplemented, details: "No message received" };

/** Follows grpc-js, as in `4 DEADLINE_EXCEEDED`. */
function formatCode(code: number): string {
  const name = code === GrpcCode.Canceled ? "Cancelled" : grpcCodeName(code);
  return `${code} ${name.replaceAll(/\B[A-Z]/g, "_$&").toUpperCase()}`;
}

export class UnaryCall<Request, Response> {
  readonly #call: Call;
  readonly #method: MethodDefinition<Request, Response>;
  #response: Response | undefined;
  #decodeFailure: Status | undefined;

  /** Throws if the channel is closed. */
  constructor(
    channel: ChannelInterface,
    method: MethodDefinition<Request, Response>,
    deadline: number,
  ) {
    this.#call = channel.createCall(method.path, deadline, undefined, null, undefined);
    this.#method = method;
  }

  /** Calls `onEnd` once, and never before it has returned. */
  start(
    request: Request,
    metadata: Metadata,
    onHeaders: (headers: Metadata) => void,
    onEnd: UnaryCallback<Response>,
  ): void {
    const call = this.#call;
    call.start(metadata, {
      onReceiveMetadata: onHeaders,
      onReceiveMessage: (bytes: Buffer) => this.#decode(bytes),
      onReceiveStatus: (status) => {
        if (status.code === OK && this.#response !== undefined) return onEnd(null, this.#response);
        const { code, details } =
          this.#decodeFailure ?? (status.code === OK ? NO_RESPONSE : status);
        onEnd(
          Object.assign(new Error(`${formatCode(code)}: ${details}`), status, { code, details }),
        );
      },
    });
    call.startRead();
    let bytes: Buffer;
    try {
      bytes = this.#method.requestType.encode(request);
    } catch (error) {
      return void this.#fail("Request message serialization failure", error);
    }
    call.sendMessageWithContext({}, bytes);
    call.halfClose();
  }

  cancel(): void {
    this.#call.cancelWithStatus(GrpcCode.Canceled, "Cancelled on client");
  }

  #decode(bytes: Buffer): void {
    try {
      this.#response = this.#method.responseType.decode(bytes);
    } catch (error) {
      this.#decodeFailure = this.#fail("Response message parsing error", error);
    }
  }

  #fail(step: string, error: unknown): Status {
    const details = `${step}: ${isError(error) ? error.message : String(error)}`;
    this.#call.cancelWithStatus(GrpcCode.Internal, details);
    return { code: GrpcCode.Internal, details };
  }
}
