/** An object store in an S3 bucket. It uses only requests that the common S3-compatible servers support. */
import type { Env } from "../../env/env.ts";
import { formatTimestamp } from "../../env/timestamp.ts";
import { checkObjectName, sortByName } from "../object-names.ts";
import { type ObjectInfo, type ObjectStore, ObjectStoreError } from "../object-store.ts";
import { objectUrl, type S3Url } from "../store-url.ts";
import type { Environment } from "./aws-profile.ts";
import { download } from "./download.ts";
import { S3Client } from "./s3-client.ts";
import { hasCode, notS3Failure, S3Failure } from "./s3-failure.ts";
import { givenSettings } from "./s3-settings.ts";
import { upload } from "./upload.ts";
import { xmlElements, xmlText } from "./xml.ts";

/** Objects are deleted one by one, because not every server has batch deletes. */
const CONCURRENT_DELETES = 32;

interface Listing {
  readonly query: Readonly<Record<string, string>>;
  readonly element: string;
  /** For each query parameter that selects the next page, the element that has its value. */
  readonly markers: Readonly<Record<string, string>>;
}

const OBJECTS: Listing = {
  query: { "list-type": "2" },
  element: "ListBucketResult",
  markers: { "continuation-token": "NextContinuationToken" },
};
const DIRECTORIES: Listing = { ...OBJECTS, query: { ...OBJECTS.query, delimiter: "/" } };
const UPLOADS: Listing = {
  query: { uploads: "" },
  element: "ListMultipartUploadsResult",
  markers: { "key-marker": "NextKeyMarker", "upload-id-marker": "NextUploadIdMarker" },
};

export class S3Store implements ObjectStore {
  readonly url: string;
  readonly #prefix: string;
  readonly #client: S3Client;

  constructor(url: S3Url, env: Pick<Env, "fs" | "random" | "clock">, environment: Environment) {
    this.url = url.text;
    this.#prefix = url.prefix;
    this.#client = new S3Client(url, givenSettings(url, environment), env);
  }

  put(name: string, body: Uint8Array): Promise<void> {
    return this.#run("write", name, async () => {
      await this.#client.call({ method: "PUT", key: this.#key(name), body, createsObject: true });
    });
  }

  putStream(name: string, chunks: AsyncIterable<Uint8Array>, expectedBytes: number): Promise<void> {
    return this.#run("write", name, () =>
      upload(this.#client, this.#key(name), chunks, expectedBytes),
    );
  }

  async *get(name: string, start = 0): AsyncGenerator<Uint8Array> {
    try {
      yield* download(this.#client, this.#key(name), () => this.#isAbsent(name), start);
    } catch (error) {
      throw this.#locate("read", name, error);
    }
  }

  list(directory: string, startAfter = ""): Promise<ObjectInfo[]> {
    return this.#run("list", directory, async () => {
      const sizes = new Map<string, number>();
      // rclone lists by age, and given an existing key, omits all older objects. The marker therefore sorts just
      // before `startAfter` and names no object.
      const marker = this.#prefix + startAfter.replace(/.$/u, " ");
      const start = startAfter === "" ? {} : { "start-after": marker };
      for await (const page of this.#pages(OBJECTS, directory, start)) {
        for (const entry of xmlElements(page, "Contents")) {
          const name = this.#nameOf(xmlText(entry, "Key"), directory);
          // Web consoles represent a folder by an empty object whose key ends with a slash.
          if (name === undefined || name.endsWith("/") || name <= startAfter) continue;
          sizes.set(name, Number(xmlText(entry, "Size") ?? 0));
        }
      }
      return sortByName(Array.from(sizes, ([name, bytes]) => ({ name, bytes })));
    });
  }

  listDirectories(directory: string): Promise<string[]> {
    return this.#run("list", directory, async () => {
      const names = new Set<string>();
      for await (const page of this.#pages(DIRECTORIES, directory)) {
        for (const entry of xmlElements(page, "CommonPrefixes")) {
          const name = this.#nameOf(xmlText(entry, "Prefix"), directory);
          const child = name?.slice(directory.length).replace(/\/$/, "");
          if (child) names.add(child);
        }
      }
      return [...names].sort();
    });
  }

  async delete(names: readonly string[]): Promise<void> {
    for (const name of names) checkObjectName(this.url, name);
    const remaining = names.toReversed();
    const failures: unknown[] = [];
    const work = async (): Promise<void> => {
      while (remaining.length > 0 && failures.length === 0) {
        const name = remaining.pop()!;
        await this.#client
          .call({ method: "DELETE", key: this.#key(name) })
          .catch((error: unknown) => {
            if (!hasCode(error, "NoSuchKey")) failures.push(this.#locate("delete", name, error));
          });
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_DELETES }, work));
    if (failures.length > 0) throw failures[0];
  }

  removeAbandonedUploads(directory: string, beforeMs: number): Promise<void> {
    // A server responds with NoSuchUpload if an upload has just ended, or if it has never had one.
    const ignoreMissing = (error: unknown): void => {
      if (!hasCode(error, "NoSuchUpload", "NotImplemented")) throw error;
    };
    let hasListed = false;
    const remove = async (): Promise<void> => {
      for await (const page of this.#pages(UPLOADS, directory)) {
        hasListed = true;
        for (const entry of xmlElements(page, "Upload")) {
          const name = this.#nameOf(xmlText(entry, "Key"), directory);
          const uploadId = xmlText(entry, "UploadId");
          const start = xmlText(entry, "Initiated") ?? "";
          if (name === undefined || !uploadId || !isBefore(start, beforeMs)) continue;
          await this.#client
            .call({ method: "DELETE", key: this.#key(name), query: { uploadId } })
            .catch(ignoreMissing);
        }
      }
    };
    return this.#run("remove abandoned uploads in", directory, () =>
      remove().catch((error: unknown) => {
        // The right to list uploads covers the whole bucket, so a policy for one prefix leaves them to a lifecycle rule.
        if (hasListed || !hasCode(error, "AccessDenied")) ignoreMissing(error);
      }),
    );
  }

  close(): void {
    this.#client.close();
  }

  /** Only a listing proves that an object is absent. If that is denied too, nothing is known. */
  async #isAbsent(name: string): Promise<boolean> {
    try {
      for await (const page of this.#pages(OBJECTS, name)) {
        const keys = xmlElements(page, "Contents").map((entry) => xmlText(entry, "Key"));
        if (keys.includes(this.#key(name))) return false;
      }
      return true;
    } catch (error) {
      if (error instanceof S3Failure && error.kind === "denied") return false;
      throw error;
    }
  }

  /** A page may be short or empty, so only `IsTruncated` ends the listing. */
  async *#pages(
    { query, element, markers }: Listing,
    directory: string,
    start: Record<string, string> = {},
  ): AsyncGenerator<string> {
    const prefix = this.#prefix + directory;
    const seen = new Set<string>();
    for (let next = start; ;) {
      const request = {
        method: "GET",
        key: "",
        query: { ...query, prefix, ...next },
        element,
        // A versioned bucket scans its delete markers to fill a page.
        isSlow: true,
      } as const;
      const { body } = await this.#client.call(request);
      yield body;
      if (xmlText(body, "IsTruncated") !== "true") return;
      const values = Object.entries(markers).map(([name, tag]) => [name, xmlText(body, tag) ?? ""]);
      next = Object.fromEntries(values) as Record<string, string>;
      const position = Object.values(next).join("");
      if (position === "" || seen.has(position)) throw notS3Failure("its listing does not advance");
      seen.add(position);
    }
  }

  #key(name: string): string {
    checkObjectName(this.url, name);
    return this.#prefix + name;
  }

  #nameOf(key: string | undefined, directory: string): string | undefined {
    if (!key?.startsWith(this.#prefix + directory)) return undefined;
    return key.slice(this.#prefix.length) || undefined;
  }

  async #run<T>(verb: string, name: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw this.#locate(verb, name, error);
    }
  }

  /** Other errors come from the caller's iterable. */
  #locate(verb: string, name: string, error: unknown): unknown {
    if (!(error instanceof S3Failure)) return error;
    const location = objectUrl(this.url, name);
    const message =
      error.kind === "not-found"
        ? `${location} ${error.message}`
        : `cannot ${verb} ${location}: ${error.message}`;
    return new ObjectStoreError(error.kind, message);
  }
}

/** Compares whole seconds. ISO 8601 times in UTC sort as text. */
function isBefore(time: string, wallMs: number): boolean {
  const second = /^([\d-]{10}T[\d:]{8})(?:\.\d+)?(?:Z|\+00:00)$/.exec(time)?.[1];
  return second !== undefined && second < formatTimestamp(wallMs).slice(0, second.length);
}
