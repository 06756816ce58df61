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
  readonly mayPass: boolean;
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
