/** Classifies and explains the failures of S3 requests. */
import type { IncomingHttpHeaders } from "node:http";
import { parseHttpDate } from "../../env/timestamp.ts";
import { errorCode } from "../../lib/error-code.ts";
import { ValueError } from "../../lib/value-error.ts";
import type { ObjectStoreErrorKind } from "../object-store.ts";
import { xmlText } from "./xml.ts";

const DETAIL_LENGTH_MAX = 200;
export const TIMEOUT = "Timeout";
/** A slow request that is not worth repeating: the server is dead, or has had all the time it gets. */
export const FINAL_TIMEOUT = "FinalTimeout";

interface RetryHints {
  readonly region?: string;
  readonly retryAfterMs?: number;
}

/** Has a cause and a remedy, but no location. It never wraps another error, which could hold credentials. */
export class S3Failure extends Error {
  override readonly name = "S3Failure";
  readonly kind: ObjectStoreErrorKind;
  /** The error code of S3 or of the system. */
  readonly code: string;
  /** The bucket's region, if the request went to another one. */
  readonly region: string | undefined;
  /** Set if the server asks for fewer requests: how long to wait, or 0 if it does not say. */
  readonly retryAfterMs: number | undefined;

  constructor(kind: ObjectStoreErrorKind, message: string, code = "", hints: RetryHints = {}) {
    super(message);
    this.kind = kind;
    this.code = code;
    this.region = hints.region;
    this.retryAfterMs = hints.retryAfterMs;
  }
}

export function hasCode(error: unknown, ...codes: string[]): error is S3Failure {
  return error instanceof S3Failure && codes.includes(error.code);
}

export interface ErrorResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface RequestContext {
  readonly bucket: string;
  /** Undefined for AWS. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /** Where the credentials came from. */
  readonly credentialSource: string;
  readonly secrets: readonly (string | undefined)[];
  /** True for a request that creates an object and names no server-side encryption. */
  readonly lacksEncryption: boolean;
}

const CREDENTIAL_CODES = /^(?:InvalidAccessKeyId|SignatureDoesNotMatch|\w*Token\w*)$/;
const THROTTLING_CODES =
  /^(?:SlowDown|TooManyRequests\w*|RequestLimitExceeded|(?:KMS\.)?Throttling\w*)$/;
const TRANSIENT_CODES =
  /^(?:RequestTimeout|InternalError|OperationAborted|BadDigest|IncompleteBody|XAmzContentSHA256Mismatch|NoSuchUpload)$/;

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

export function timeoutFailure(peer: string, ms: number, code: string = TIMEOUT): S3Failure {
  const text = `${peer} has not responded for ${ms / 1000}s; check the server and the network`;
  return new S3Failure("unavailable", text, code);
}

/** A date is compared with the server's own clock. */
function parseRetryAfter({
  "retry-after": text,
  date = "",
}: IncomingHttpHeaders): number | undefined {
  if (text === undefined) return undefined;
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : parseHttpDate(text) - parseHttpDate(date);
  return ms > 0 ? ms : 0;
}

function kmsFailure(
  { status, body, code, detail }: ErrorResponse & { code: string; detail: string },
  context: RequestContext,
): S3Failure | undefined {
  // AWS names the KMS action at the end of a long message, beyond `detail`.
  const kmsAction = /\bkms:(?:Decrypt|GenerateDataKey\w*)/.exec(body)?.[0];
  if (kmsAction !== undefined || /^kms[.:](?:AccessDenied|NotAuthorized)/i.test(code)) {
    return new S3Failure(
      "denied",
      `access to the KMS key is denied (${kmsAction ?? code}); allow kms:GenerateDataKey and kms:Decrypt for the credentials from ${context.credentialSource}, in their policy and the key's`,
      "KmsAccessDenied",
    );
  }
  if (status < 500 ? /^kms[.:]/i.test(code) : status === 501 && detail.includes("KMS")) {
    return new S3Failure(
      "misconfigured",
      `the server cannot use the encryption key (${detail}); check sse and sse-kms-key-id in the URL, and that the key is enabled and in the bucket's region`,
    );
  }
  return undefined;
}

/** A server may also just be named like its bucket, so such an endpoint is not refused. */
function endpointHint({ bucket, endpoint }: RequestContext): string {
  if (endpoint === undefined) return "";
  const { hostname, pathname } = new URL(endpoint);
  return hostname.startsWith(`${bucket}.`) || pathname.split("/").includes(bucket)
    ? `; if the endpoint ${endpoint} is the bucket's own address, remove the bucket's name from it`
    : "";
}

export function responseFailure(response: ErrorResponse, context: RequestContext): S3Failure {
  const { status, headers, body } = response;
  const code = safeDetail(xmlText(body, "Code") ?? "", context.secrets);
  const message = safeDetail(xmlText(body, "Message") ?? "", context.secrets);
  const detail = [code || `HTTP ${status}`, message].filter((part) => part !== "").join(": ");
  const failure = (kind: ObjectStoreErrorKind, text: string, hints?: RetryHints): S3Failure =>
    new S3Failure(kind, text, status === 501 ? "NotImplemented" : code, hints);

  if (code === "NoSuchKey") return failure("not-found", `does not exist${endpointHint(context)}`);
  if (code === "NoSuchBucket") {
    return failure(
      "misconfigured",
      `the bucket ${context.bucket} does not exist; create it or correct the URL${endpointHint(context)}`,
    );
  }
  if (code === "RequestTimeTooSkewed") {
    const time = safeDetail(headers.date ?? "unknown", []);
    return failure(
      "misconfigured",
      `this host's clock differs too much from the server's (${time}); synchronize the clocks`,
    );
  }
  if (status === 429 || THROTTLING_CODES.test(code)) {
    const text = `the server is limiting requests (${detail}); reduce the load on the bucket, or raise its limits`;
    return failure("unavailable", text, { retryAfterMs: parseRetryAfter(headers) ?? 0 });
  }
  const kms = kmsFailure({ ...response, code, detail }, context);
  if (kms !== undefined) return kms;
  if (status >= 500 || [200, 408].includes(status) || TRANSIENT_CODES.test(code)) {
    // MinIO asks for a minute or more even while it starts, which takes a moment.
    const retryAfterMs =
      code === "XMinioServerNotInitialized" ? undefined : parseRetryAfter(headers);
    const text = `the server failed (${detail}); check its health and free space`;
    return failure("unavailable", text, retryAfterMs === undefined ? {} : { retryAfterMs });
  }
  const region = String(headers["x-amz-bucket-region"] ?? xmlText(body, "Region") ?? "");
  if (status < 403 && /^[\w-]{1,63}$/.test(region) && region !== context.region) {
    const text = `the bucket is in region ${region}, not ${context.region}; set region=${region} in the URL`;
    return failure("misconfigured", text, { region });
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
    const hint = context.lacksEncryption
      ? ", and set sse in the URL if the bucket's policy requires encryption"
      : "";
    return failure(
      "denied",
      `access denied (${detail}); check the credentials from ${context.credentialSource} and their permissions${hint}`,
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
  if (error instanceof ValueError) return new S3Failure("misconfigured", error.message);
  const code = errorCode(error) ?? "connection error";
  if (code === "CERT_REJECTED") {
    const cause = safeDetail((error as Error).message, []);
    return new S3Failure("misconfigured", `${origin} is not trusted: its ${cause}`);
  }
  if (/CERT|SELF_SIGNED|UNABLE_TO_/.test(code)) {
    const remedy = /ALTNAME|EXPIRED|NOT_YET/.test(code)
      ? "check the endpoint's host name and its certificate"
      : "set AWS_CA_BUNDLE to a file that includes its CA";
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
