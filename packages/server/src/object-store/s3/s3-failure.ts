/** Classifies and explains the failures of S3 requests. */
import type { IncomingHttpHeaders } from "node:http";
import { errorCode } from "../../lib/error-code.ts";
import type { ObjectStoreErrorKind } from "../object-store.ts";
import { xmlText } from "./xml.ts";

const DETAIL_LENGTH_MAX = 200;
export const TIMEOUT = "Timeout";

/** Has a cause and a remedy, but no location. It never wraps another error, which could hold credentials. */
export class S3Failure extends Error {
  override readonly name = "S3Failure";
  readonly kind: ObjectStoreErrorKind;
  /** The error code of S3 or of the system. */
  readonly code: string;
  /** The bucket's region, if the request went to another one. */
  readonly region: string | undefined;

  constructor(kind: ObjectStoreErrorKind, message: string, code = "", region?: string) {
    super(message);
    this.kind = kind;
    this.code = code;
    this.region = region;
  }
}

export interface ErrorResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface RequestContext {
  readonly bucket: string;
  readonly region: string;
  /** Where the credentials came from. */
  readonly credentialSource: string;
  readonly secrets: readonly (string | undefined)[];
}

const CREDENTIAL_CODES = /^(?:InvalidAccessKeyId|SignatureDoesNotMatch|\w*Token\w*)$/;
const TRANSIENT_CODES =
  /^(?:RequestTimeout|SlowDown|InternalError|OperationAborted|BadDigest|IncompleteBody|XAmzContentSHA256Mismatch|NoSuchUpload)$/;

/** Turns text from elsewhere into a short line without secrets. */
export function safeDetail(text: string, secrets: readonly (string | undefined)[]): string {
  let safe = text;
  for (const secret of secrets) if (secret) safe = safe.replaceAll(secret, "<hidden>");
  const line = safe.replaceAll(/[\s\p{Cc}]+/gu, " ").trim();
  return line.slice(0, DETAIL_LENGTH_MAX).replace(/\.$/, "");
}

export function notS3Failure(detail: string): S3Failure {
  return new S3Failure(
    "misconfigured",
    `the response is not from an S3 API (${detail}); check the endpoint's scheme, host and port`,
  );
}

export function responseFailure(response: ErrorResponse, context: RequestContext): S3Failure {
  const { status, headers, body } = response;
  const code = safeDetail(xmlText(body, "Code") ?? "", context.secrets);
  const message = safeDetail(xmlText(body, "Message") ?? "", context.secrets);
  const detail = [code || `HTTP ${status}`, message].filter((part) => part !== "").join(": ");
  const failure = (kind: ObjectStoreErrorKind, text: string, region?: string): S3Failure =>
    new S3Failure(kind, text, status === 501 ? "NotImplemented" : code, region);

  if (code === "NoSuchKey") return failure("not-found", "the object does not exist");
  if (code === "NoSuchBucket") {
    return failure(
      "misconfigured",
      `the bucket ${context.bucket} does not exist; create it or correct the URL`,
    );
  }
  if (code === "RequestTimeTooSkewed") {
    const time = safeDetail(headers.date ?? "unknown", []);
    return failure(
      "misconfigured",
      `this host's clock differs too much from the server's (${time}); synchronize the clocks`,
    );
  }
  if (status >= 500 || [200, 408, 429].includes(status) || TRANSIENT_CODES.test(code)) {
    return failure("unavailable", `the server failed (${detail}); check its health and free space`);
  }
  const region = String(headers["x-amz-bucket-region"] ?? xmlText(body, "Region") ?? "");
  if (status < 403 && /^[\w-]{1,63}$/.test(region) && region !== context.region) {
    const text = `the bucket is in region ${region}, not ${context.region}; set region=${region} in the URL`;
    return failure("misconfigured", text, region);
  }
  if (CREDENTIAL_CODES.test(code)) {
    return failure(
      "denied",
      `the server rejected the credentials (${code}); correct or renew those from ${context.credentialSource}`,
    );
  }
  if (code === "InvalidObjectState") {
    return failure(
      "misconfigured",
      "the object is in cold storage; restore it in the bucket first",
    );
  }
  if (status === 401 || status === 403) {
    return failure(
      "denied",
      `access denied (${detail}); check the credentials from ${context.credentialSource} and their permissions`,
    );
  }
  if (code === "") return notS3Failure(detail);
  return failure(
    "misconfigured",
    `the server rejected the request (${detail}); check the URL and the bucket's settings`,
  );
}

export function networkFailure(error: unknown, origin: string): S3Failure {
  if (error instanceof S3Failure) return error;
  const code = errorCode(error) ?? "connection error";
  if (/CERT|SELF_SIGNED|UNABLE_TO_/.test(code)) {
    const remedy = /ALTNAME|EXPIRED|NOT_YET/.test(code)
      ? "check the endpoint's host name and its certificate"
      : "set AWS_CA_BUNDLE to the file of its CA";
    return new S3Failure(
      "misconfigured",
      `the certificate of ${origin} is not trusted (${code}); ${remedy}`,
    );
  }
  if (/^(?:EPROTO$|ERR_SSL_WRONG_VERSION|ERR_SSL_PACKET_LENGTH|HPE_INVALID_CONSTANT)/.test(code)) {
    return notS3Failure(`${code} from ${origin}`);
  }
  const causes: Record<string, string> = {
    ECONNREFUSED: `${origin} refused the connection`,
    ENOTFOUND: `the host of ${origin} is not in DNS`,
  };
  const cause = causes[code] ?? `the connection to ${origin} failed (${code})`;
  return new S3Failure("unavailable", `${cause}; check the endpoint and the network`, code);
}
