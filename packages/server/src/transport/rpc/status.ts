import { GrpcCode, isError } from "@kvorum/proto";

/** A non-OK gRPC status. The message is sent to the client verbatim. */
export class RpcError extends Error {
  override readonly name = "RpcError";
  readonly code: number;

  constructor(code: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }

  /**
   * Converts an error thrown by a handler to a status. An `RpcError` is returned as is; anything else becomes
   * Unknown with the error's message, never its stack.
   */
  static from(error: unknown): RpcError {
    if (error instanceof RpcError) return error;
    const message = isError(error) ? error.message : String(error);
    return new RpcError(GrpcCode.Unknown, message, { cause: error });
  }
}

/** An interceptor's rejection of a bidi stream, which gRPC sends after a delay because clients retry it at once. */
export class DelayedRejection extends RpcError {
  readonly delayMs: number;

  constructor(code: number, message: string, delayMs: number) {
    super(code, message);
    this.delayMs = delayMs;
  }
}

/** A status after which the client should not send its next attempt over the same connection. */
export class Redirection extends RpcError {
  /**
   * `refuse` sends a GOAWAY that refuses the stream instead of the status, unless the response has begun. `drain` sends the
   * status, and closes the connection gracefully so that a load balancer can choose again.
   */
  readonly action: "refuse" | "drain";

  constructor(code: number, message: string, action: Redirection["action"]) {
    super(code, message);
    this.action = action;
  }
}
