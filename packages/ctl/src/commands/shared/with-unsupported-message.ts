import { EtcdError, GrpcCode } from "@kvorum/proto";
import { badFeature, CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";

/** Exit codes for RPC errors whose message is printed as is, keyed by gRPC code. */
const EXIT_CODES: ReadonlyMap<number, ExitCode> = new Map([
  [GrpcCode.InvalidArgument, ExitCode.badArgs],
  [GrpcCode.FailedPrecondition, ExitCode.error],
]);

/** Awaits the response of a Kvorum-only RPC. If the server does not implement it, throws `unsupportedMessage`. */
export async function withUnsupportedMessage<T>(
  response: Promise<T>,
  unsupportedMessage: string,
): Promise<T> {
  try {
    return await response;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    if (error.code === GrpcCode.Unimplemented) {
      throw badFeature(unsupportedMessage, { cause: error });
    }
    // Known etcd errors (those with a `status`) are rethrown unchanged, because scripts expect their usual form.
    const exitCode = error.status === undefined ? EXIT_CODES.get(error.code) : undefined;
    throw exitCode === undefined ? error : new CtlError(exitCode, error.message, { cause: error });
  }
}
