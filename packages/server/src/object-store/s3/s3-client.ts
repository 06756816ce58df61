/** Signs, sends and retries the requests to one bucket. */
import { createHash } from "node:crypto";
import { Agent as HttpAgent, type IncomingHttpHeaders } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { AwsV4Signer } from "aws4fetch";
import type { Env } from "../../env/env.ts";
import { sleep } from "../../env/sleep.ts";
import { stayAlive } from "../../env/stay-alive.ts";
import { createDeferred } from "../../lib/deferred.ts";
import { ValueError } from "../../lib/value-error.ts";
import type { S3Url } from "../store-url.ts";
import { HttpExchange } from "./http-exchange.ts";
import { notS3Failure, responseFailure, S3Failure, TIMEOUT } from "./s3-failure.ts";
import {
  DEFAULT_REGION,
  type GivenSettings,
  resolveSettings,
  type S3Settings,
} from "./s3-settings.ts";

const INACTIVITY_MS = 10_000;
const ATTEMPTS_MAX = 5;
const TIMEOUTS_MAX = 2;
const FIRST_BACKOFF_MS = 100;
const HASH_SLICE_BYTES = 256 * 1024;
/** Idle connections close before the servers' own timeouts, and before a NAT forgets them. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 15_000 };
const NO_BODY = new Uint8Array(0);

export interface S3Request {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** Empty for a request to the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** An element that the response must have. Anything else, such as an error with status 200, is a failure. */
  readonly element?: string;
  readonly timeoutMs?: number;
}

export interface S3Response {
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** The failures of one operation since it last made progress. */
export class Attempts {
  failures = 0;
  timeouts = 0;
}

export class S3Client {
  readonly #url: S3Url;
  readonly #given: GivenSettings;
  readonly #env: Pick<Env, "fs" | "random" | "clock">;
  readonly #agents = { http: new HttpAgent(AGENT_OPTIONS), https: new HttpsAgent(AGENT_OPTIONS) };
  readonly #aborts = new Set<(failure: S3Failure) => void>();
  #settings: Promise<S3Settings> | undefined;
  #signingKeys = new Map<string, ArrayBuffer>();
  /** The region that the server named, which applies if none is configured. */
  #bucketRegion: string | undefined;
  #closedFailure: S3Failure | undefined;

  constructor(url: S3Url, given: GivenSettings, env: Pick<Env, "fs" | "random" | "clock">) {
    this.#url = url;
    this.#given = given;
    this.#env = env;
  }

  /** Sends a request with retries, and reads its response in full. */
  async call(request: S3Request): Promise<S3Response> {
    const hashed = await this.#withHashes(request);
    for (const attempts = new Attempts(); ; ) {
      try {
        return await this.callOnce(hashed);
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
    const { url, headers, ca, context } = await this.#unlessClosed(() => this.#sign(request));
    if (this.#closedFailure !== undefined) throw this.#closedFailure;
    const { method, body = NO_BODY, timeoutMs = INACTIVITY_MS } = request;
    if (method === "PUT" || method === "POST") headers["content-length"] = String(body.length);
    const agent = url.protocol === "https:" ? this.#agents.https : this.#agents.http;
    const options = { method, headers, agent, ...(ca === undefined ? {} : { ca }) };
    const exchange = new HttpExchange(this.#env.clock, url, options, timeoutMs);
    const abort = (failure: S3Failure): void => exchange.close(failure);
    const release = (): void => {
      this.#aborts.delete(abort);
      exchange.close();
    };
    const explain = (text: string): S3Failure =>
      responseFailure({ status: exchange.status, headers: exchange.headers, body: text }, context);
    this.#aborts.add(abort);
    try {
      await exchange.send(body);
      if (exchange.status >= 300) throw explain(await exchange.text());
      return { exchange, explain, release };
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Waits until the next attempt is due. Throws `error` if there should be none. */
  async prepareRetry(error: unknown, attempts: Attempts): Promise<void> {
    if (!(error instanceof S3Failure) || error.kind === "not-found") throw error;
    if (this.#closedFailure !== undefined) throw this.#closedFailure;
    attempts.failures += 1;
    if (error.code === TIMEOUT) attempts.timeouts += 1;
    this.#bucketRegion = error.region ?? this.#bucketRegion;
    const canPass =
      error.kind === "unavailable" && !/^(?:NotImplemented|NoSuchUpload)$/.test(error.code);
    if (canPass && attempts.failures < ATTEMPTS_MAX && attempts.timeouts < TIMEOUTS_MAX) {
      const { clock, random } = this.#env;
      const backoffMs = FIRST_BACKOFF_MS * 2 ** (attempts.failures - 1);
      await stayAlive(sleep(clock, backoffMs / 2 + random.nextInt(backoffMs)));
      return;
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
    this.#agents.http.destroy();
    this.#agents.https.destroy();
  }

  async #unlessClosed<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closedFailure !== undefined) throw this.#closedFailure;
    const closed = createDeferred<never>();
    this.#aborts.add(closed.reject);
    try {
      return await Promise.race([work(), closed.promise]);
    } catch (error) {
      throw error instanceof ValueError ? new S3Failure("misconfigured", error.message) : error;
    } finally {
      this.#aborts.delete(closed.reject);
    }
  }

  async #sign({ method, key, query = {}, headers }: S3Request) {
    const settings = await (this.#settings ??= resolveSettings(this.#given, this.#env));
    const { accessKeyId, secretAccessKey, sessionToken } = await settings.credentials();
    const region = settings.region ?? this.#bucketRegion ?? DEFAULT_REGION;
    const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
    const path = key.split("/").map(encode).join("/");
    const signed = await new AwsV4Signer({
      method,
      url: `${bucketUrl(this.#url, settings.endpoint, region)}/${path}${search.length > 0 ? "?" : ""}${search.join("&")}`,
      headers: { "x-amz-content-sha256": EMPTY_SHA256, ...headers },
      accessKeyId,
      secretAccessKey,
      ...(sessionToken ? { sessionToken } : {}),
      service: "s3",
      region,
      cache: this.#signingKeys,
    }).sign();
    const { credentialSource, ca } = settings;
    const secrets = [sessionToken, secretAccessKey, accessKeyId];
    const context = { bucket: this.#url.bucket, region, credentialSource, secrets };
    return { url: signed.url, headers: Object.fromEntries(signed.headers), ca, context };
  }

  /** Some servers check only one of the two hashes. */
  async #withHashes(request: S3Request): Promise<S3Request> {
    const { body } = request;
    if (body === undefined) return request;
    const [md5, sha256] = [createHash("md5"), createHash("sha256")];
    for (let offset = 0; offset < body.length; offset += HASH_SLICE_BYTES) {
      if (offset > 0) await new Promise<void>((resolve) => this.#env.clock.defer(resolve));
      const slice = body.subarray(offset, offset + HASH_SLICE_BYTES);
      md5.update(slice);
      sha256.update(slice);
    }
    const hashes = {
      "content-md5": md5.digest("base64"),
      "x-amz-content-sha256": sha256.digest("hex"),
    };
    return { ...request, headers: { ...request.headers, ...hashes } };
  }
}

export interface OpenResponse {
  readonly exchange: HttpExchange;
  /** Explains an error document in the response. */
  readonly explain: (body: string) => S3Failure;
  readonly release: () => void;
}

const EMPTY_SHA256 = createHash("sha256").digest("hex");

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
