import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

export function invalidArgument(reason: string): EtcdError {
  return new EtcdError(GrpcCode.InvalidArgument, reason);
}

export function failedPrecondition(reason: string): EtcdError {
  return new EtcdError(GrpcCode.FailedPrecondition, reason);
}

/** Returns the `EtcdError` that `work` throws, or else its result. */
export function orRejection<T>(work: () => T): T | EtcdError {
  try {
    return work();
  } catch (error) {
    if (error instanceof EtcdError) return error;
    throw error;
  }
}

export function passes(check: () => void): boolean {
  return !(orRejection(check) instanceof EtcdError);
}

/** A rejection handler for adding a user or a role that may exist already. */
export function ignoreExistingAccount(error: unknown): void {
  const statuses = [EtcdErrors.userAlreadyExists, EtcdErrors.roleAlreadyExists];
  if (!statuses.some((status) => error instanceof EtcdError && error.is(status))) throw error;
}
