/** Signs, sends and retries the requests to one bucket. */
import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { Backoff } from "@kvorum/proto";
import { AwsV4Signer } from "aws4fetch";
import type { Env } from "../../env/env.ts";
import { sleep, yieldToEventLoop } from "../../env/sleep.ts";
import { stayAlive } from "../../env/stay-alive.ts";
import { ValueError } from "../../lib/value-error.ts";
import type { S3Url } from "../store-url.ts";
import { Connections } from "./connections.ts";
import { HttpExchange } from "./http-exchange.ts";
import { proxyFailure } from "./proxy-settings.ts";
import { redirectTarget } from "./redirect.ts";
import {
  FINAL_TIMEOUT,
  hasCode,
  notS3Failure,
  responseFailure,
  S3Failure,
  TIMEOUT,
} from "./s3-failure.ts";
import {
  DEFAULT_REGION,
  type GivenSettings,
  resolveSettings,
  type S3Settings,
} from "./s3-settings.ts";

const ATTEMPTS_MAX = 5;
const TIMEOUTS_MAX = 2;
const FIRST_BACKOFF_MS = 100;
const FIRST_THROTTLED_BACKOFF_MS = 1_000;
/** The longest that one operation waits for a server that limits requests. */
const THROTTLED_MS_MAX = 60_000;
const FINAL_CODES = ["NotImplemented", "NoSuchUpload", FINAL_TIMEOUT];
const REDIRECTS_MAX = 3;
/** The object need not exist, because any response shows that the server is alive. */
const PROBE_NAME = "liveness-probe";
const HASH_SLICE_BYTES = 256 * 1024;
const NO_BODY = new Uint8Array(0);

export interface S3Request {
  readonly method: "HEAD" | "GET" | "PUT" | "POST" | "DELETE";
  /** Empty for a request to the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** An element that the response must have. Anything else, such as an error with status 200, is a failure. */
  readonly element?: string;
  /** True if a healthy server may need minutes to respond. */
  readonly isSlow?: boolean;
  /** True for the request that determines an object's encryption. */
  readonly createsObject?: boolean;
}

export interface S3Response {
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** The failures of one operation since it last made progress. */
export class Attempts {
  failures = 0;
  timeouts = 0;
  throttledMs = 0;
}

export class S3Client {
  readonly #url: S3Url;
  readonly #given: GivenSettings;
  readonly #env: Pick<Env, "fs" | "random" | "clock">;
  readonly #connections: Connections;
  readonly #aborts = new Set<(failure: S3Failure) => void>();
  #settings: Promise<S3Settings> | undefined;
  #signingKeys = new Map<string, ArrayBuffer>();
  /** The region that the server named, which applies if none is configured. */
  #bucketRegion: string | undefined;
  /** Once the server asks for fewer requests, all operations wait until this monotonic time. */
  #pausedUntilMs = 0;
  #closedFailure: S3Failure | undefined;

  constructor(url: S3Url, given: GivenSettings, env: Pick<Env, "fs" | "random" | "clock">) {
    this.#url = url;
    this.#given = given;
    this.#env = env;
    this.#connections = new Connections(env.clock);
  }

  /** Sends a request with retries, and reads its response in full. `sha256` is the digest of the request's body. */
  async call(request: S3Request): Promise<S3Response & { readonly sha256: string }> {
    const { md5, sha256 } = await this.#hash(request.body ?? NO_BODY);
    const hashes = { "content-md5": md5, "x-amz-content-sha256": sha256 };
    const hashed =
      request.body === undefined
        ? request
        : { ...request, headers: { ...request.headers, ...hashes } };
    for (const attempts = new Attempts(); ;) {
      try {
        return { ...(await this.callOnce(hashed)), sha256 };
      } catch (error) {
        await this.prepareRetry(error, attempts);
      }
    }
  }

  /** Like `call`, without retries, for a request that has no body. */
  async callOnce(request: S3Request): Promise<S3Response> {
    const { exchange, explain, release } = await this.open(request);
    try {
      const body = await exchange.text();
      if (/<Error[\s>]/.test(body)) throw explain(body);
      if (request.element !== undefined && !body.includes(`</${request.element}>`)) {
        // The server sends whitespace while it works, and may fail before it has sent a result.
        const isCut =
          body.includes(`<${request.element}`) || /^\s*(?:<\?xml[^>]*>\s*)?$/.test(body);
        throw isCut
          ? explain("<Code>IncompleteBody</Code>")
          : notS3Failure(`no ${request.element}`);
      }
      // A web server that accepts any request must not pass for durable storage.
      if (request.method === "PUT" && exchange.headers.etag === undefined) {
        throw notS3Failure("no ETag");
      }
      return { headers: exchange.headers, body };
    } finally {
      release();
    }
  }

  /** Sends a request once, and resolves if its status is a success. The caller must call `release`. */
  async open(request: S3Request): Promise<OpenResponse> {
    await this.#sleep(this.#pausedUntilMs - this.#env.clock.monotonicMs());
    for (let redirects = 0, target: string | undefined; ; redirects++) {
      const { url, ...response } = await this.#send(request, target);
      const { exchange, explain, release } = response;
      if (exchange.status < 300) return response;
      const failure = explain(await exchange.text().finally(release));
      const { location } = exchange.headers;
      // A request for another region needs another signature, which the retry provides.
      const isRedirect = [307, 308].includes(exchange.status) && failure.region === undefined;
      if (!isRedirect || location === undefined) throw failure;
      if (redirects === REDIRECTS_MAX) throw notS3Failure("it keeps redirecting");
      target = redirectTarget(url, location, this.#url.bucket);
    }
  }

  /** Waits until the next attempt is due. Throws `error` if there should be none. */
  async prepareRetry(error: unknown, attempts: Attempts): Promise<void> {
    if (!(error instanceof S3Failure) || error.kind === "not-found") throw error;
    if (this.#closedFailure !== undefined) throw this.#closedFailure;
    attempts.failures += 1;
    if (error.code === TIMEOUT) attempts.timeouts += 1;
    this.#bucketRegion = error.region ?? this.#bucketRegion;
    if (error.retryAfterMs !== undefined) {
      const backoffMs = this.#backoffMs(FIRST_THROTTLED_BACKOFF_MS, attempts);
      const waitMs = Math.max(error.retryAfterMs, backoffMs);
      const untilMs = this.#env.clock.monotonicMs() + Math.min(waitMs, THROTTLED_MS_MAX);
      this.#pausedUntilMs = Math.max(this.#pausedUntilMs, untilMs);
      attempts.throttledMs += waitMs;
      if (attempts.failures < ATTEMPTS_MAX && attempts.throttledMs <= THROTTLED_MS_MAX) return;
      throw error;
    }
    const canPass = error.kind === "unavailable" && !FINAL_CODES.includes(error.code);
    if (canPass && attempts.failures < ATTEMPTS_MAX && attempts.timeouts < TIMEOUTS_MAX) {
      return this.#sleep(this.#backoffMs(FIRST_BACKOFF_MS, attempts));
    }
    // The operator may have corrected a file, or the credentials may have been rotated.
    this.#settings = undefined;
    this.#signingKeys = new Map();
    const mayBeStale = error.region !== undefined || (error.kind === "denied" && error.code !== "");
    if (!mayBeStale || attempts.failures > 1) throw error;
  }

  close(): void {
    this.#closedFailure ??= new S3Failure("unavailable", "the store was closed");
    for (const abort of this.#aborts) abort(this.#closedFailure);
    this.#connections.close();
  }

  /** Resolves once the response's headers have arrived, whatever its status. `target` replaces the usual URL. */
  async #send(request: S3Request, target?: string): Promise<OpenResponse & { url: URL }> {
    const { url, route, context } = await this.#unlessClosed(() => this.#prepare(request, target));
    if (this.#closedFailure !== undefined) throw this.#closedFailure;
    const { method, body = NO_BODY, isSlow } = request;
    const isServerAlive = isSlow === true ? () => this.#isServerAlive() : undefined;
    const exchange = new HttpExchange(this.#env.clock, url, { ...route, method, isServerAlive });
    const abort = (failure: S3Failure): void => exchange.close(failure);
    const release = (): void => {
      this.#aborts.delete(abort);
      exchange.close();
    };
    const explain = (text: string): S3Failure => {
      const { status, headers } = exchange;
      return route.proxy !== undefined && status >= 400 && !text.includes("<Code>")
        ? proxyFailure(route.proxy, status, url.host)
        : responseFailure({ status, headers, body: text }, context);
    };
    this.#aborts.add(abort);
    try {
      await exchange.send(body);
      return { url, exchange, explain, release };
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Only silence counts against the server: one that refuses new connections may still finish a request. */
  async #isServerAlive(): Promise<boolean> {
    try {
      const probe = await this.#send({ method: "HEAD", key: this.#url.prefix + PROBE_NAME });
      await probe.exchange.text().finally(probe.release);
      return true;
    } catch (error) {
      return !hasCode(error, TIMEOUT, "EHOSTUNREACH", "ENETUNREACH");
    }
  }

  #backoffMs(firstMs: number, { failures }: Attempts): number {
    const meanMs = new Backoff(firstMs).delayMs(failures - 1);
    return meanMs / 2 + this.#env.random.nextInt(meanMs);
  }

  async #sleep(ms: number): Promise<void> {
    if (ms > 0) await stayAlive(this.#unlessClosed(() => sleep(this.#env.clock, ms)));
  }

  async #unlessClosed<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closedFailure !== undefined) throw this.#closedFailure;
    const closed = Promise.withResolvers<never>();
    this.#aborts.add(closed.reject);
    try {
      return await Promise.race([work(), closed.promise]);
    } catch (error) {
      throw error instanceof ValueError ? new S3Failure("misconfigured", error.message) : error;
    } finally {
      this.#aborts.delete(closed.reject);
    }
  }

  /** Signs a request and selects its route. */
  async #prepare(request: S3Request, target: string | undefined) {
    const { method, key, query = {}, body = NO_BODY, createsObject = false } = request;
    const settings = await (this.#settings ??= resolveSettings(
      this.#given,
      this.#env,
      this.#connections,
    ));
    const { accessKeyId, secretAccessKey, sessionToken } = await settings.credentials();
    const region = settings.region ?? this.#bucketRegion ?? DEFAULT_REGION;
    const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
    const path = key.split("/").map(encode).join("/");
    const address = target ?? `${bucketUrl(this.#url, settings.endpoint, region)}/${path}`;
    const encryption = createsObject ? encryptionHeaders(this.#url) : {};
    const signed = await new AwsV4Signer({
      method,
      url: `${address}${search.length > 0 ? "?" : ""}${search.join("&")}`,
      headers: { "x-amz-content-sha256": EMPTY_SHA256, ...encryption, ...request.headers },
      accessKeyId,
      secretAccessKey,
      ...(sessionToken ? { sessionToken } : {}),
      service: "s3",
      region,
      cache: this.#signingKeys,
    }).sign();
    const headers = Object.fromEntries(signed.headers);
    if (method === "PUT" || method === "POST") headers["content-length"] = String(body.length);
    const context = {
      bucket: this.#url.bucket,
      endpoint: settings.endpoint,
      region,
      credentialSource: settings.credentialSource,
      secrets: [sessionToken, secretAccessKey, accessKeyId],
      lacksEncryption: createsObject && this.#url.sse === undefined,
    };
    return { url: signed.url, route: this.#connections.route(signed.url, headers), context };
  }

  /** Some servers check only one of the two hashes. */
  async #hash(body: Uint8Array): Promise<{ md5: string; sha256: string }> {
    const [md5, sha256] = [createHash("md5"), createHash("sha256")];
    for (let offset = 0; offset < body.length; offset += HASH_SLICE_BYTES) {
      if (offset > 0) await yieldToEventLoop(this.#env.clock);
      const slice = body.subarray(offset, offset + HASH_SLICE_BYTES);
      md5.update(slice);
      sha256.update(slice);
    }
    return { md5: md5.digest("base64"), sha256: sha256.digest("hex") };
  }
}

export interface OpenResponse {
  readonly exchange: HttpExchange;
  /** Explains an error document in the response. */
  readonly explain: (body: string) => S3Failure;
  readonly release: () => void;
}

const EMPTY_SHA256 = createHash("sha256").digest("hex");

function encryptionHeaders({ sse, sseKmsKeyId }: S3Url): Record<string, string> {
  return {
    ...(sse && { "x-amz-server-side-encryption": sse }),
    ...(sseKmsKeyId && { "x-amz-server-side-encryption-aws-kms-key-id": sseKmsKeyId }),
  };
}

/** Encodes as Signature Version 4 does, so that the server signs the same text. */
function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** Returns the bucket's HTTP URL, without a trailing slash. */
export function bucketUrl(url: S3Url, endpoint: string | undefined, region: string): string {
  const { bucket } = url;
  // AWS's wildcard certificate does not cover a bucket name with dots.
  const isPathStyle = url.isPathStyle ?? (endpoint !== undefined || !/^[a-z\d-]+$/.test(bucket));
  const base =
    endpoint ?? `https://s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
  if (isPathStyle) return `${base}/${bucket}`;
  const hosted = base.replace("://", `://${bucket}.`);
  if (URL.canParse(hosted)) return hosted;
  throw new ValueError("path-style=false needs an endpoint with a host name; remove the parameter");
}
