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
  | "authorityUnknown"
  | "clientCertificateRequired"
  | "clientCertificateRefused"
  | "serverSpeaksTls"
  | "serverSpeaksPlainText"
  | "notGrpc"
  | "other";

export interface EndpointFailure {
  /** As the user wrote it. */
  readonly endpoint: string;
  /** The endpoint without `http://` or `https://`, for people. */
  readonly address: string;
  readonly reason: UnreachableReason;
  /** For people, on one line: "certificate expired on 2026-12-01". */
  readonly text: string;
  /** True when the failure may pass by itself, as during a member's restart. */
  readonly isTransient: boolean;
  /** @deprecated Use `isTransient`. */
  readonly mayPass: boolean;
}

/** The reason why an endpoint cannot be used. */
export interface Finding {
  readonly reason: UnreachableReason;
  readonly text: string;
  /** True when the fault may pass by itself, so that waiting helps. Default: false. */
  readonly isTransient?: boolean;
}

export const NO_RESPONSE: Finding = { reason: "noAnswer", text: "no response", isTransient: true };

export function toFailure(
  endpoint: Endpoint,
  { reason, text, isTransient = false }: Finding,
): EndpointFailure {
  const address = shortAddress(endpoint);
  return { endpoint: endpoint.text, address, reason, text, isTransient, mayPass: isTransient };
}

/** The cause of a call's error when no endpoint could be reached. */
export class UnreachableError extends Error {
  override readonly name: string = "UnreachableError";
  readonly failures: readonly EndpointFailure[];

  constructor(failures: readonly EndpointFailure[]) {
    super(failures.map(({ address, text }) => `${address}: ${text}`).join("; "));
    this.failures = failures;
  }
}

/** The cause of a call's error when the cluster has no leader. */
export class NoLeaderError extends Error {
  override readonly name: string = "NoLeaderError";
  /** The number of voting members. */
  readonly memberCount: number;
  /**
   * Names of the voting members that do not answer. A member without a name is listed by its client URLs.
   */
  readonly missing: readonly string[];

  constructor(memberCount: number, missing: readonly string[]) {
    const reachable = memberCount - missing.length;
    const count = `${reachable} of ${memberCount} members reachable`;
    const others = missing.length === 0 ? "" : ` (missing: ${missing.join(", ")})`;
    super(`no leader: ${count}${others}`);
    this.memberCount = memberCount;
    this.missing = missing;
  }
}
