import { EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";

/** A rejected v2 auth request. The response has only a message, without a v2 error code. */
export class Refusal extends Error {
  override readonly name = "Refusal";
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The errors that the member returns if the client is not authenticated or lacks permission. */
const UNAUTHORIZED: readonly EtcdStatus[] = [
  EtcdErrors.userEmpty,
  EtcdErrors.invalidAuthToken,
  EtcdErrors.authOldRevision,
  EtcdErrors.permissionDenied,
];

export const INSUFFICIENT = "Insufficient credentials";

/** Converts a member error to the error that the client gets. Any other error is rethrown. */
export function refusalFor(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  if (!(error instanceof EtcdError)) throw error;
  if (UNAUTHORIZED.some((status) => error.is(status))) return new Refusal(401, INSUFFICIENT);
  return new Refusal(500, error.message);
}

/** Awaits a request to the member, and throws `rejection` instead if it fails with `status`. */
export async function unless<T>(
  status: EtcdStatus,
  refusal: Refusal,
  request: Promise<T>,
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw error instanceof EtcdError && error.is(status) ? refusal : error;
  }
}
