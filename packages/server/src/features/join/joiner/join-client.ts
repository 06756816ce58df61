/** Sends a joining member's requests to the members of a cluster, trying them in order. */
import { createClient, type TlsOptions, UnreachableError } from "@kvorum/client";
import {
  classifyError,
  EtcdError,
  GrpcCode,
  Invitations,
  isTransient,
  type JoinRequest,
  type JoinResponse,
  type MethodDefinition,
  type PreflightResponse,
} from "@kvorum/proto";
import type { Env } from "../../../base/env/env.ts";
import { sleep } from "../../../base/env/sleep.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { flagsInScope } from "../../../config/flags/flag-scopes.ts";
import type { JoinToken } from "../../../base/lib/join-token.ts";
import { KVORUM_VERSION } from "../../../base/lib/version.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { findJoinRefusal } from "../../../base/lib/join-refusals.ts";

const TIMEOUT_MS = 15_000;
const RETRY_DELAY_MS = 1_000;
/** How long to retry while no member can serve a request. */
const UNAVAILABLE_MS_MAX = 60_000;

const NO_INVITATIONS = new Error(
  "its members run etcd, or a Kvorum release that must be upgraded first: for etcd, use kvorumctl member add",
);

/** The fields of the join request that describe the joining member. */
export type Joiner = Pick<JoinRequest, "name" | "peerUrls" | "readReplica"> &
  Partial<Pick<JoinRequest, "hosts" | "csr">>;

export interface JoinClientOptions {
  readonly env: Env;
  /** Undefined for a cluster without TLS. */
  readonly tls: TlsOptions | undefined;
}

/** The methods reject with a StartError whose `cause` is the reason. */
export class JoinClient {
  readonly #token: JoinToken;
  readonly #joiner: Joiner;
  readonly #options: JoinClientOptions;

  constructor(token: JoinToken, joiner: Joiner, options: JoinClientOptions) {
    this.#token = token;
    this.#joiner = joiner;
    this.#options = options;
  }

  async preflight(): Promise<PreflightResponse> {
    try {
      return await this.#callWithRetries(Invitations.preflight, UNAVAILABLE_MS_MAX);
    } catch (error) {
      throw joinError(error);
    }
  }

  async join(): Promise<JoinResponse> {
    try {
      return await this.#callWithRetries(Invitations.join, UNAVAILABLE_MS_MAX);
    } catch (error) {
      // A member may have added the learner before its response was lost. Otherwise this changes nothing.
      if (!isVerdict(error)) await this.#call(Invitations.withdraw).catch(() => undefined);
      throw joinError(error);
    }
  }

  async withdraw(): Promise<void> {
    await this.#callWithRetries(Invitations.withdraw, TIMEOUT_MS);
  }

  /** Waits without limit for another member to finish joining, and for `unavailableMs` for the cluster to respond. */
  async #callWithRetries<T>(
    method: MethodDefinition<JoinRequest, T>,
    unavailableMs: number,
  ): Promise<T> {
    const { clock, log } = this.#options.env;
    let deadlineMs = clock.monotonicMs() + unavailableMs;
    for (;;) {
      try {
        return await this.#call(method);
      } catch (error) {
        if (isBusy(error)) deadlineMs = clock.monotonicMs() + unavailableMs;
        else if (!isUnavailable(error) || clock.monotonicMs() > deadlineMs) throw error;
        log.warn("the cluster cannot add a member yet; retrying", { error });
        await sleep(clock, RETRY_DELAY_MS);
      }
    }
  }

  /** Tries each member once. Rejects with the most informative error. */
  async #call<T>(method: MethodDefinition<JoinRequest, T>): Promise<T> {
    const { endpoints, invitation, secret, clusterId, caFingerprint } = this.#token;
    const { env, tls } = this.#options;
    const fields = {
      ...this.#joiner,
      invitation,
      secret,
      clusterId,
      knownFlags: flagsInScope("shared"),
      release: KVORUM_VERSION,
    };
    const errors: Error[] = [];
    for (const endpoint of endpoints) {
      // An invitation lists all client URLs, and its secret must reach only members with the pinned CA.
      if (tls !== undefined && caFingerprint !== "" && endpoint.startsWith("http:")) continue;
      const options = { endpoints: [endpoint], tls, failFast: true, commandTimeoutMs: TIMEOUT_MS };
      using client = createClient(options);
      try {
        const request = { ...fields, time: Math.floor(env.clock.wallMs()) };
        return await client.call(method, request, { retry: "nonRepeatable" });
      } catch (error) {
        if (isVerdict(error) || isBusy(error)) throw error;
        errors.push(toError(error));
      }
    }
    throw errors.reduce((best, error) => (rank(error) < rank(best) ? error : best));
  }
}

/** Reports whether the cluster has rejected the invitation or the host's clock, which every member would do. */
export function isVerdict(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return false;
  const refusal = findJoinRefusal(error.message);
  return refusal !== undefined && ["revoked", "used", "expired", "clock"].includes(refusal);
}

/** A member's rejection says more than its release or its absence. */
function rank(error: Error): number {
  if (error.cause instanceof UnreachableError) return isUnavailable(error) ? 3 : 4;
  if (hasCode(error, GrpcCode.Unimplemented)) return 1;
  return isUnavailable(error) ? 2 : 0;
}

function hasCode(error: unknown, code: GrpcCode): boolean {
  return error instanceof EtcdError && error.code === code;
}

const isBusy = (error: unknown): boolean => classifyError(error) === "reconfiguring";
const isUnavailable = (error: unknown): boolean => isTransient(error, "learner");

/** Passes the reason as `cause`, which the logger appends to the message. */
function joinError(error: unknown): StartError {
  const isUnimplemented = hasCode(error, GrpcCode.Unimplemented);
  const isUnreachable = error instanceof EtcdError && error.cause instanceof UnreachableError;
  const cause = isUnimplemented ? NO_INVITATIONS : isUnreachable ? error.cause : error;
  return new StartError("cannot join the cluster", { cause });
}
