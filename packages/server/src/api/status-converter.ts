/** The only place where member errors are converted to gRPC statuses. */
import { EtcdError } from "@kvorum/proto";
import type { Log } from "../env/env.ts";
import { InvariantError } from "../lib/assert.ts";
import { RpcError } from "../rpc/status.ts";

export interface StatusConverterOptions {
  readonly log: Log;
  /** Called when a handler throws an `InvariantError`. Must terminate the process. */
  readonly onInvariantViolation: (error: InvariantError) => void;
}

/**
 * Creates the converter. An `EtcdError` keeps its code and message. Any other error except an `RpcError` is
 * unexpected: it is logged with its stack, and the client receives code Unknown with only the message.
 */
export function createStatusConverter(
  options: StatusConverterOptions,
): (error: unknown) => RpcError {
  return (error) => {
    if (error instanceof EtcdError) return new RpcError(error.code, error.message);
    if (error instanceof RpcError) return error;
    if (error instanceof InvariantError) options.onInvariantViolation(error);
    const stack = error instanceof Error ? error.stack : undefined;
    options.log.warn("unexpected error while serving a request", { error, stacktrace: stack });
    return RpcError.from(error);
  };
}
