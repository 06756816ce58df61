/** Uploads a stream: in one request if it fits in a part, and as a multipart upload otherwise. */
import { createHash } from "node:crypto";
import { download } from "./download.ts";
import type { S3Client } from "./s3-client.ts";
import { hasCode, S3Failure } from "./s3-failure.ts";
import { escapeXml, xmlText } from "./xml.ts";

const MIB = 1024 * 1024;
const PART_BYTES_MIN = 8 * MIB;
/** Half of S3's limit, which leaves room for an estimate that is too low. */
const PLANNED_PARTS = 5_000;
const PARTS_PER_DOUBLING = 1_000;
/** One buffer fills while the others upload. */
const BUFFERS = 3;

interface Part {
  readonly etag: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** Parts have equal sizes, which some servers require, unless the object far exceeds the estimate. */
export function partBytes(expectedBytes: number, partIndex: number): number {
  const planned = Math.max(PART_BYTES_MIN, Math.ceil(expectedBytes / PLANNED_PARTS / MIB) * MIB);
  const doublings = Math.ceil((partIndex + 1 - PLANNED_PARTS) / PARTS_PER_DOUBLING);
  return planned * 2 ** Math.max(0, doublings);
}

export async function upload(
  client: S3Client,
  key: string,
  chunks: AsyncIterable<Uint8Array>,
  expectedBytes: number,
): Promise<void> {
  const multipart = new MultipartUpload(client, key);
  const buffers: Buffer[] = [];
  let buffer: Buffer = Buffer.allocUnsafeSlow(partBytes(expectedBytes, 0));
  let filled = 0;
  try {
    for await (const chunk of chunks) {
      for (let offset = 0; offset < chunk.length;) {
        if (filled === buffer.length) {
          await multipart.startPart(buffer);
          buffers.push(buffer);
          const free = buffers.length === BUFFERS ? buffers.shift() : undefined;
          await multipart.waitForAllBut(buffers.length);
          const size = partBytes(expectedBytes, multipart.partCount);
          buffer = free?.length === size ? free : Buffer.allocUnsafeSlow(size);
          filled = 0;
        }
        const slice = chunk.subarray(offset, offset + buffer.length - filled);
        buffer.set(slice, filled);
        filled += slice.length;
        offset += slice.length;
      }
    }
    const body = buffer.subarray(0, filled);
    if (multipart.partCount === 0) {
      await client.call({ method: "PUT", key, body, createsObject: true });
    } else {
      await multipart.startPart(body);
      await multipart.complete();
    }
  } catch (error) {
    await multipart.abort();
    throw error;
  }
}

class MultipartUpload {
  readonly #client: S3Client;
  readonly #key: string;
  readonly #parts: Promise<Part>[] = [];
  #uploadId: string | undefined;

  constructor(client: S3Client, key: string) {
    this.#client = client;
    this.#key = key;
  }

  get partCount(): number {
    return this.#parts.length;
  }

  async startPart(body: Uint8Array): Promise<void> {
    const uploadId = (this.#uploadId ??= await this.#create());
    const query = { partNumber: String(this.partCount + 1), uploadId };
    const part = this.#client
      .call({ method: "PUT", key: this.#key, query, body })
      .then(({ headers, sha256 }) => ({ etag: headers.etag!, bytes: body.length, sha256 }));
    // The failure surfaces when the part is awaited.
    part.catch(() => undefined);
    this.#parts.push(part);
  }

  /** Waits for the part before the last `count`. Earlier calls have waited for those before it. */
  async waitForAllBut(count: number): Promise<void> {
    await this.#parts[this.partCount - count - 1];
  }

  async complete(): Promise<void> {
    const parts = await Promise.all(this.#parts);
    const list = parts.map(
      ({ etag }, index) =>
        `<Part><PartNumber>${index + 1}</PartNumber><ETag>${escapeXml(etag)}</ETag></Part>`,
    );
    try {
      await this.#client.call({
        method: "POST",
        key: this.#key,
        query: { uploadId: this.#uploadId! },
        headers: { "content-type": "application/xml" },
        body: Buffer.from(`<CompleteMultipartUpload>${list.join("")}</CompleteMultipartUpload>`),
        element: "CompleteMultipartUploadResult",
        // Some servers copy the parts into one file before they respond.
        isSlow: true,
      });
    } catch (error) {
      // If a response is lost, the request times out or the retry finds the upload gone, as it does after an abort.
      const isUnavailable = error instanceof S3Failure && error.kind === "unavailable";
      if (!isUnavailable && !hasCode(error, "InvalidPart")) throw error;
      if (!(await consistsOf(download(this.#client, this.#key), parts))) throw error;
    }
  }

  /** Never rejects. If the request fails, `removeAbandonedUploads` removes the parts later. */
  async abort(): Promise<void> {
    if (this.#uploadId === undefined) return;
    // A part that arrives after the abort would remain in the bucket.
    await Promise.allSettled(this.#parts);
    await this.#client
      .callOnce({ method: "DELETE", key: this.#key, query: { uploadId: this.#uploadId } })
      .catch(() => undefined);
  }

  async #create(): Promise<string> {
    const { body } = await this.#client.call({
      method: "POST",
      key: this.#key,
      query: { uploads: "" },
      // rclone gives the root element another name than AWS does.
      element: "UploadId",
      createsObject: true,
    });
    return xmlText(body, "UploadId")!;
  }
}

/**
 * Reports whether an object could be read and has the parts' content. An ETag would not tell, because it is no digest
 * under server-side encryption, and an older object may have the same name and size.
 */
async function consistsOf(
  chunks: AsyncIterable<Uint8Array>,
  parts: readonly Part[],
): Promise<boolean> {
  let [index, filled, hash] = [0, 0, createHash("sha256")];
  try {
    for await (const chunk of chunks) {
      for (let offset = 0; offset < chunk.length;) {
        const part = parts[index];
        if (part === undefined) return false;
        const slice = chunk.subarray(offset, offset + part.bytes - filled);
        hash.update(slice);
        offset += slice.length;
        filled += slice.length;
        if (filled < part.bytes) continue;
        if (hash.digest("hex") !== part.sha256) return false;
        [index, filled, hash] = [index + 1, 0, createHash("sha256")];
      }
    }
  } catch (error) {
    if (error instanceof S3Failure) return false;
    throw error;
  }
  return index === parts.length;
}
