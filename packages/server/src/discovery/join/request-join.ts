/** Sends the join request to the members of a cluster, trying them in order. */
import { createClient, type TlsOptions, UnreachableError } from "@kvorum/client";
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  Invitations,
  type JoinRequest,
  type JoinResponse,
} from "@kvorum/proto";
import type { Env } from "../../env/env.ts";
import { sleep } from "../../env/sleep.ts";
import type { JoinToken } from "../../lib/join-token.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";

const TIMEOUT_MS = 15_000;
const RETRY_DELAY_MS = 1_000;

/** Transient errors: another member is joining, or the membership has just changed. */
const TRANSIENT_ERRORS = [
  EtcdErrors.tooManyLearners,
  EtcdErrors.notSupportedForLearner,
  EtcdErrors.memberNotEnoughStarted,
];

const NO_INVITATIONS = new Error(
  "its members run etcd or a Kvorum release older than 0.2.0: use kvorumctl member add",
);

/** The fields of the join request that describe the joining member. */
export type Joiner = Pick<JoinRequest, "name" | "peerUrls"> &
  Partial<Pick<JoinRequest, "publicKey" | "hosts">>;

export interface JoinContext {
  readonly env: Env;
  /** Undefined for a cluster without TLS. */
  readonly tls: TlsOptions | undefined;
}

/**
 * Retries while the cluster is temporarily unable to add a member. Rejects with StartError if the cluster rejects the
 * request.
 */
export async function requestJoin(
  { endpoints, invitation, secret, clusterId }: JoinToken,
  joiner: Joiner,
  { env: { clock, log }, tls }: JoinContext,
): Promise<JoinResponse> {
  const client = createClient({ endpoints, tls, failFast: true, commandTimeoutMs: TIMEOUT_MS });
  try {
    for (;;) {
      try {
        const time = Math.floor(clock.wallMs());
        const request = { ...joiner, invitation, secret, clusterId, time };
        return await client.call(Invitations.join, request, { retry: "repeatable" });
      } catch (error) {
        if (!isRetryable(error)) throw joinError(error);
        log.warn("the cluster cannot add a member yet; retrying", { error });
        await sleep(clock, RETRY_DELAY_MS);
      }
    }
  } finally {
    client.close();
  }
}

function isRetryable(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return false;
  const failures = error.cause instanceof UnreachableError ? error.cause.failures : undefined;
  if (failures?.every(({ isTransient }) => !isTransient) === true) return false;
  if (error.code === GrpcCode.Unavailable || error.code === GrpcCode.DeadlineExceeded) return true;
  // Match by prefix, because the cluster may have appended an explanation.
  return TRANSIENT_ERRORS.some(({ code, message }) => {
    return error.code === code && error.message.startsWith(message);
  });
}

/** Passes the reason as `cause`, which the logger appends to the message. */
function joinError(error: unknown): StartError {
  const isUnimplemented = error instanceof EtcdError && error.code === GrpcCode.Unimplemented;
  const isUnreachable = error instanceof EtcdError && error.cause instanceof UnreachableError;
  const cause = isUnimplemented ? NO_INVITATIONS : isUnreachable ? error.cause : error;
  return new StartError("cannot join the cluster", { cause });
}
