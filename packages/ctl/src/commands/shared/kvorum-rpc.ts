import { EtcdError, GrpcCode } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";

/** Codes of refusals that a member explains in a sentence, which is all that a person needs. */
const EXPLAINED: ReadonlyMap<number, ExitCode> = new Map([
  [GrpcCode.InvalidArgument, ExitCode.badArgs],
  [GrpcCode.FailedPrecondition, ExitCode.error],
]);

/** The answer of a service that only Kvorum's members have. For a server without it, the error is `notHere`. */
export async function answerOfKvorum<T>(answer: Promise<T>, notHere: string): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    if (error.code === GrpcCode.Unimplemented) {
      throw new CtlError(ExitCode.badFeature, notHere, { cause: error });
    }
    // Errors of etcd's API keep the form that scripts know.
    const exitCode = error.status === undefined ? EXPLAINED.get(error.code) : undefined;
    throw exitCode === undefined ? error : new CtlError(exitCode, error.message, { cause: error });
  }
}
