/**
 * Decides when the index image (the persisted key index) can be trusted. Startup accepts an image in two
 * cases:
 *
 * - It was written by a clean shutdown, and the store is still exactly at the checkpoint recorded in it.
 * - The store references it: its header is stored in the backend bucket. `periodic-images.ts` ensures that
 *   all later changes are in the key-meta bucket.
 *
 * An image is redundant with the store, so startup without one is only slower.
 */
import type { Clock, Env, Log } from "../env/env.ts";
import type { Pause } from "../lib/key-order.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { finishedCompactKey, readCompactRevision, scheduledCompactKey } from "./compact-marks.ts";
import { ImageError } from "./index/image-error.ts";
import { IMAGE_HEADER_BYTES, type ImageHeader, type ImageOrigin } from "./index/image-header.ts";
import {
  type ImagePlace,
  type LoadedImage,
  readIndexImage,
  removeIndexImage,
  requireOrigin,
  writeIndexImage,
} from "./index/index-image.ts";
import type { StoreState } from "./store-state.ts";
import { TurnSlicer } from "./turn.ts";

/** Configures where the index image is stored and how often it is written. */
export interface IndexImages {
  readonly env: Pick<Env, "fs" | "log">;
  /** The directory of the live store. It changes when the store is replaced. */
  readonly directory: () => string;
  /** Minimum number of changes between two images written while the member is running. */
  readonly changesMin?: number | undefined;
}

/** The key in the backend bucket that holds the concatenated headers of the referenced images. */
const namedKey: Uint8Array = Buffer.from("image");

/** Makes the store reference the images, in the same checkpoint as all changes so far. */
export function nameImages(backend: Backend, ids: readonly Uint8Array[]): void {
  backend.put(buckets.backend, namedKey, Buffer.concat(ids));
}

/** Removes all image references, effective at the next checkpoint. */
export function forgetImages(backend: Backend): void {
  if (backend.get(buckets.backend, namedKey) !== undefined) {
    backend.delete(buckets.backend, namedKey);
  }
}

function isNamed(backend: Backend, id: Uint8Array): boolean {
  const named = backend.get(buckets.backend, namedKey) ?? Buffer.alloc(0);
  for (let at = 0; at < named.length; at += IMAGE_HEADER_BYTES) {
    if (Buffer.compare(named.subarray(at, at + IMAGE_HEADER_BYTES), id) === 0) return true;
  }
  return false;
}

/** Reads the store's image without removing it. Resolves to undefined if there is no valid image. */
export async function findImage(
  backend: Backend,
  images: IndexImages,
  pause: Pause,
): Promise<LoadedImage | undefined> {
  const { env } = images;
  const judge = (header: ImageHeader, id: Uint8Array): void => {
    if (isNamed(backend, id)) return;
    const origin = originOf(backend);
    if (origin === undefined) throw new ImageError("the store is not quiescent");
    requireOrigin(header, origin);
  };
  try {
    return await readIndexImage(placeOf(images), judge, pause);
  } catch (error) {
    env.log.warn("the index image cannot be used; reading all keys instead", { error });
    return undefined;
  }
}

/**
 * Writes an image for the next startup if the store is quiescent and fully durable. Never rejects, because a
 * missing image only slows down startup.
 */
export async function saveImage(
  state: StoreState,
  images: IndexImages,
  clock: Clock,
): Promise<void> {
  const { backend, currentRevision, keysTotal } = state;
  const slicer = new TurnSlicer(clock);
  try {
    const origin = originOf(backend);
    if (origin !== undefined && backend.pendingBytes === 0) {
      const facts = { ...origin, currentRevision, keysTotal };
      await writeIndexImage(placeOf(images), state.index, facts, () => slicer.pause());
    }
  } catch (error) {
    warnOfFailure(images.env.log, error);
  }
}

export function warnOfFailure(log: Log, error: unknown): void {
  const reason = error instanceof ImageError ? "was skipped" : "could not be written";
  log.warn(`the index image ${reason}; the next startup will read all keys instead`, { error });
}

/** Removes the image. Never rejects, because a leftover stale image is ignored. */
export async function dropImage(images: IndexImages): Promise<void> {
  await removeIndexImage(placeOf(images)).catch((error: unknown) => {
    images.env.log.warn("failed to remove a stale index image", { error });
  });
}

/**
 * Returns undefined if a compaction is unfinished or nothing has been applied. No image is written in those
 * cases.
 */
function originOf(backend: Backend): ImageOrigin | undefined {
  const applied = backend.loadApplied();
  const compactRevision = readCompactRevision(backend, finishedCompactKey) ?? -1;
  const scheduled = readCompactRevision(backend, scheduledCompactKey) ?? -1;
  return applied === undefined || scheduled !== compactRevision
    ? undefined
    : {
        checkpoint: backend.checkpointNumber,
        appliedIndex: applied.index,
        appliedTerm: applied.term,
        compactRevision,
      };
}

export function placeOf({ env, directory }: IndexImages): ImagePlace {
  return { fs: env.fs, directory: directory() };
}
