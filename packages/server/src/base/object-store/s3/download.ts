import type { IncomingHttpHeaders } from "node:http";
import { Attempts, type OpenResponse, type S3Client } from "./s3-client.ts";
import { hasCode, notS3Failure, S3Failure } from "./s3-failure.ts";

/**
 * Streams an object. After an interruption it continues where it stopped, unless the object was replaced.
 *
 * S3 denies access to a missing key unless the caller may list the whole bucket, which a policy for one prefix does not
 * allow. `isAbsent` tells the two cases apart.
 */
export async function* download(
  client: S3Client,
  key: string,
  isAbsent?: () => Promise<boolean>,
  start = 0,
): AsyncGenerator<Uint8Array> {
  let offset = start;
  let version: string | undefined;
  let totalBytes = Number.NaN;
  for (let attempts = new Attempts(); ;) {
    let response: OpenResponse | undefined;
    try {
      const headers = offset === 0 ? {} : { range: `bytes=${offset}-` };
      response = await client.open({ method: "GET", key, headers });
      const { exchange } = response;
      if (offset === start) {
        version = versionOf(exchange.headers);
        totalBytes = rangeStart(exchange.headers) + Number(exchange.headers["content-length"]);
      } else if (version === undefined || version !== versionOf(exchange.headers)) break;
      let position = rangeStart(exchange.headers);
      if (!(position <= offset)) throw notS3Failure("it has the wrong range");
      for (let chunk = await exchange.read(); chunk !== undefined; chunk = await exchange.read()) {
        position += chunk.length;
        if (position <= offset) continue;
        const fresh = chunk.subarray(chunk.length - (position - offset));
        offset = position;
        attempts = new Attempts();
        yield fresh;
      }
      if (Number.isNaN(totalBytes) || offset === totalBytes) return;
      throw new S3Failure(
        "unavailable",
        `the server sent ${offset} of ${totalBytes} bytes; try again`,
      );
    } catch (error) {
      if (hasCode(error, "AccessDenied") && (await isAbsent?.()) === true) {
        throw new S3Failure("not-found", "does not exist");
      }
      await client.prepareRetry(error, attempts);
    } finally {
      response?.release();
    }
  }
  throw new S3Failure("unavailable", "the object changed during the download; try again");
}

function versionOf(headers: IncomingHttpHeaders): string | undefined {
  return headers.etag ?? headers["last-modified"];
}

/** The status does not tell: rclone sends a range with 200, and other servers may ignore the range. */
function rangeStart(headers: IncomingHttpHeaders): number {
  const range = headers["content-range"];
  return range === undefined ? 0 : Number(/^bytes (\d+)-/.exec(range)?.[1]);
}
