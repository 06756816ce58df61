/** One HTTP request and its response. It fails if the server makes no progress while the caller waits for it. */
import {
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request,
} from "node:http";
import type { Clock } from "../../env/env.ts";
import type { Route } from "./connections.ts";
import {
  FINAL_TIMEOUT,
  networkFailure,
  notS3Failure,
  S3Failure,
  timeoutFailure,
} from "./s3-failure.ts";

const INACTIVITY_MS = 10_000;
const SLOW_REQUEST_MS = 300_000;
const WRITE_BYTES = 128 * 1024;
/** A server that rejects a larger body may reset the connection before its response can be read. */
const EXPECT_CONTINUE_BYTES = 1024 * 1024;
const CONTINUE_WAIT_MS = 1_000;
const TEXT_BYTES_MAX = 16 * 1024 * 1024;

export interface ExchangeOptions extends Route {
  readonly method: string;
  /**
   * Given for a request that the server may work on for minutes. After each period of silence, it tests whether the
   * server still responds to other requests.
   */
  readonly isServerAlive: (() => Promise<boolean>) | undefined;
}

export class HttpExchange {
  status = 0;
  headers: IncomingHttpHeaders = {};
  readonly #clock: Clock;
  readonly #origin: string;
  readonly #isServerAlive: ExchangeOptions["isServerAlive"];
  readonly #request: ClientRequest;
  readonly #response = Promise.withResolvers<IncomingMessage>();
  #chunks: AsyncIterator<Buffer> | undefined;
  #failure: S3Failure | undefined;

  constructor(clock: Clock, url: URL, { method, options, proxy, isServerAlive }: ExchangeOptions) {
    this.#clock = clock;
    this.#origin = proxy?.name ?? url.origin;
    this.#isServerAlive = isServerAlive;
    this.#request = request(url, { ...options, method });
    this.#request.on("error", this.#response.reject);
    this.#request.on("response", (response) => {
      // `read` gets the error. This listener prevents a crash if nothing is reading.
      response.on("error", () => undefined);
      this.status = response.statusCode ?? 0;
      this.headers = response.headers;
      this.#response.resolve(response);
    });
  }

  /** Resolves once the response's headers have arrived. */
  async send(body: Uint8Array): Promise<void> {
    const response = this.#response.promise;
    const write = (start: (done: () => void) => void): Promise<unknown> =>
      this.#wait(Promise.race([response, new Promise<void>(start)]));
    if (body.length >= EXPECT_CONTINUE_BYTES) {
      this.#request.setHeader("expect", "100-continue").flushHeaders();
      await write((done) => {
        const timer = this.#clock.setTimer(CONTINUE_WAIT_MS, done);
        this.#request.once("continue", done).once("close", () => timer.cancel());
      });
    }
    let offset = 0;
    for (; body.length - offset > WRITE_BYTES && this.status === 0; offset += WRITE_BYTES) {
      const slice = body.subarray(offset, offset + WRITE_BYTES);
      await write((done) => this.#request.write(slice, () => done()));
    }
    if (this.status === 0) this.#request.end(body.subarray(offset));
    this.#chunks = (await this.#wait(response))[Symbol.asyncIterator]();
    if (this.status < 300 && !this.#request.writableEnded) {
      throw notS3Failure("it reports success for an incomplete upload");
    }
  }

  /** Resolves to undefined at the end of the response. */
  async read(): Promise<Buffer | undefined> {
    const next = await this.#wait(this.#chunks!.next());
    return next.done === true ? undefined : next.value;
  }

  async text(): Promise<string> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for (let chunk = await this.read(); chunk !== undefined; chunk = await this.read()) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > TEXT_BYTES_MAX) throw notS3Failure("it is too large");
    }
    return Buffer.concat(chunks).toString();
  }

  /** Closes the connection, unless the exchange has completed and the connection has returned to its pool. */
  close(failure?: S3Failure): void {
    this.#failure ??= failure;
    this.#request.destroy();
    // A request that is still waiting for its connection reports no error.
    if (failure !== undefined) this.#response.reject(failure);
  }

  async #wait<T>(progress: Promise<T>): Promise<T> {
    let isWaiting = true;
    let silentMs = 0;
    const onSilence = (): void => {
      silentMs += INACTIVITY_MS;
      if (this.#isServerAlive === undefined) {
        return this.close(timeoutFailure(this.#origin, silentMs));
      }
      if (silentMs >= SLOW_REQUEST_MS) return this.close(tooSlowFailure(this.#origin));
      void this.#isServerAlive().then((isAlive) => {
        if (!isWaiting) return;
        if (isAlive) timer = this.#clock.setTimer(INACTIVITY_MS, onSilence);
        else this.close(timeoutFailure(this.#origin, silentMs, FINAL_TIMEOUT));
      });
    };
    let timer = this.#clock.setTimer(INACTIVITY_MS, onSilence);
    try {
      return await progress;
    } catch (error) {
      throw this.#failure ?? networkFailure(error, this.#origin);
    } finally {
      isWaiting = false;
      timer.cancel();
    }
  }
}

function tooSlowFailure(origin: string): S3Failure {
  const text = `${origin} is up, but has not finished the request in ${SLOW_REQUEST_MS / 1000}s; check its load, and in a versioned bucket, expire noncurrent versions and delete markers`;
  return new S3Failure("unavailable", text, FINAL_TIMEOUT);
}
