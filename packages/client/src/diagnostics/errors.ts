import { EtcdError, isError } from "@kvorum/proto";
import { type Endpoint, shortAddress } from "../net/endpoint.ts";

/** Why an endpoint cannot be reached. */
export type UnreachableReason =
  | "addressInvalid"
  | "hostUnknown"
  | "connectionRefused"
  | "noAnswer"
  | "proxyFailed"
  | "certificateExpired"
  | "certificateNotYetValid"
  | "certificateForOthers"
  | "certificateInvalid"
  | "authorityUnknown"
  | "clientCertificateRequired"
  | "clientCertificateRefused"
  | "serverSpeaksTls"
  | "serverSpeaksPlainText"
  | "notGrpc"
  | "other";

export interface EndpointFailure {
  /** The endpoint as the user specified it. */
  readonly endpoint: string;
  /** The endpoint without `http://` or `https://`, for display. */
  readonly address: string;
  readonly reason: UnreachableReason;
  /** A human-readable line, such as "certificate expired on 2026-12-01". */
  readonly text: string;
  /** True if the failure may clear without intervention, for example after a member restarts. */
  readonly isTransient?: boolean;
}

/** The reason why an endpoint cannot be used. */
export interface FailureCause {
  readonly reason: UnreachableReason;
  readonly text: string;
  /** True if the failure may clear without intervention, so that waiting can help. Default: false. */
  readonly isTransient?: boolean;
}

export const NO_RESPONSE: FailureCause = {
  reason: "noAnswer",
  text: "no response",
  isTransient: true,
};

export function toFailure(
  endpoint: Endpoint,
  { reason, text, isTransient = false }: FailureCause,
): EndpointFailure {
  const address = shortAddress(endpoint);
  return { endpoint: endpoint.text, address, reason, text, isTransient };
}

/** The cause of a call's error when no endpoint could be reached. */
export class UnreachableError extends Error {
  override readonly name: string = "UnreachableError";
  readonly failures: readonly EndpointFailure[];

  constructor(failures: readonly EndpointFailure[]) {
    super(failures.map(({ address, text }) => `${address}: ${text}`).join("; "));
    this.failures = failures;
  }

  /** True if an endpoint may become reachable without intervention. */
  get isTransient(): boolean {
    return this.failures.some((failure) => failure.isTransient);
  }
}

/** The cause of a call's error when the cluster has no leader. */
export class NoLeaderError extends Error {
  override readonly name: string = "NoLeaderError";
  /** The number of voting members. */
  readonly memberCount: number;
  /** Names of the voting members that do not respond. An unnamed member is listed by its URLs. */
  readonly missing: readonly string[];

  constructor(memberCount: number, missing: readonly string[], remedy?: string) {
    const reachable = memberCount - missing.length;
    const count = `${reachable} of ${memberCount} members reachable`;
    const others = missing.length === 0 ? "" : ` (missing: ${missing.join(", ")})`;
    super(`no leader: ${count}${others}${remedy === undefined ? "" : `; ${remedy}`}`);
    this.memberCount = memberCount;
    this.missing = missing;
  }
}

/** Why an endpoint did not serve a call. */
export type EndpointFault = Pick<EndpointFailure, "endpoint" | "address" | "text">;

/** The object of a write. For a transaction, it is that of its first write. */
export interface WriteTarget {
  readonly key?: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  /** The user or role. */
  readonly name?: string;
  /** The lease or member. */
  readonly id?: bigint;
  readonly revision?: number;
}

export interface CallDetails {
  /** The gRPC path, such as "/etcdserverpb.KV/Put". */
  readonly method: string;
  readonly faults: readonly EndpointFault[];
  /** True if the call is a write that may have been applied, or may still be. */
  readonly isOutcomeUnknown: boolean;
  /** Set only if the outcome is unknown. */
  readonly target?: WriteTarget | undefined;
  /** True if the write could not be resent, because the cluster was restored, rescued or rolled back. */
  readonly hasEpochChanged?: boolean | undefined;
}

/** The error of a call that failed because of its endpoints. Its name, code and message stay those that programs match. */
export class CallError extends EtcdError implements CallDetails {
  readonly method: string;
  readonly faults: readonly EndpointFault[];
  readonly isOutcomeUnknown: boolean;
  readonly target: WriteTarget | undefined;
  readonly hasEpochChanged: boolean;

  constructor({ code, message }: EtcdError, details: CallDetails, cause: unknown) {
    super(code, message, cause === undefined ? undefined : { cause });
    this.method = details.method;
    this.faults = details.faults.toSorted((a, b) => (a.address < b.address ? -1 : 1));
    this.isOutcomeUnknown = details.isOutcomeUnknown;
    this.target = details.target;
    this.hasEpochChanged = details.hasEpochChanged ?? false;
  }
}

/** Reports whether a write that failed with this error may have been applied, or may still be. */
export function isOutcomeUnknown(error: unknown): boolean {
  if (error instanceof CallError) return error.isOutcomeUnknown;
  return isError(error) && isOutcomeUnknown(error.cause);
}
