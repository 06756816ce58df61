import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

export function invalidArgument(reason: string): EtcdError {
  return new EtcdError(GrpcCode.InvalidArgument, reason);
}

export function failedPrecondition(reason: string): EtcdError {
  return new EtcdError(GrpcCode.FailedPrecondition, reason);
}

/** A rejection handler for adding a user or a role that may exist already. */
export function ignoreExistingAccount(error: unknown): void {
  const statuses = [EtcdErrors.userAlreadyExists, EtcdErrors.roleAlreadyExists];
  if (!statuses.some((status) => error instanceof EtcdError && error.is(status))) throw error;
}
