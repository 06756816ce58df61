/**
 * Writes index images while the member is running, so that startup after a crash does not have to read every
 * version.
 *
 * 1. Scan the index in time slices while it keeps changing. The image contains all changes up to the revision
 *    at the start of the scan, and some later ones.
 * 2. Reference the image in the store, with a checkpoint that includes every change that may be in the image.
 * 3. Rename the file. The previous image stays referenced until then.
 *
 * Startup replays the changes since the start of the scan from the key-meta bucket (`restore.ts`). A
 * compaction may remove the only evidence that a key in the image has been deleted. Before it does, a new
 * image is written or the reference to the current one is dropped.
 */
import { sleep } from "../env/sleep.ts";
import type { CompactionTools } from "./compaction.ts";
import {
  dropImage,
  forgetImages,
  type IndexImages,
  nameImages,
  placeOf,
  warnOfFailure,
} from "./image.ts";
import type { ImageFacts, LoadedImage } from "./index/index-image.ts";
import { discardPreparedImage, prepareIndexImage, publishIndexImage } from "./index/index-image.ts";
import type { StoreState } from "./store-state.ts";
import { TurnSlicer } from "./turn.ts";

/** Startup replays this many changes in a few seconds. */
const CHANGES_MIN = 1_000_000;
/** For a large index, a new image is due once the changes reach the key count divided by this. */
const CHANGED_PART = 4;
const LONG_WRITE_RETRY_MS = 10;
/** On a busy member, shorter slices would delay the image so much that startup would have a lot to replay. */
const SLICE_MS_MAX = 8;

/** The image that the store references. */
interface NamedImage {
  readonly id: Uint8Array;
  /** The image contains all changes up to this revision. */
  readonly revision: number;
}

export interface ImageTools
  extends Pick<CompactionTools, "clock" | "foreground" | "freeze" | "isAbandoned"> {
  /** True during an incremental write, when only some of its changes are in the index. */
  readonly isWriting: () => boolean;
}

export class RunningImages {
  readonly #images: IndexImages;
  readonly #state: StoreState;
  readonly #changesMin: number;
  #named: NamedImage | undefined = undefined;
  /** Number of changes since the last image was started. */
  #changes = 0;
  #writing: Promise<void> = Promise.resolve();

  /** `found` is the image that the state was loaded from. */
  constructor(images: IndexImages, state: StoreState, found: LoadedImage | undefined) {
    this.#images = images;
    this.#state = state;
    this.#changesMin = images.changesMin ?? CHANGES_MIN;
    // For a small store, the image from a clean shutdown is not worth referencing.
    const isRunning = found?.header.newest !== undefined;
    if (found !== undefined && (isRunning || state.index.size >= this.#changesMin)) {
      this.#named = { id: found.id, revision: found.header.currentRevision };
      nameImages(state.backend, [found.id]);
    } else {
      this.#changes = state.index.size;
      forgetImages(state.backend);
    }
  }

  /** Removes an unreferenced image. Call this after startup. */
  async tidy(): Promise<void> {
    if (this.#named === undefined) await dropImage(this.#images);
  }

  /** True if the image contains every change, so that startup after a crash would replay nothing. */
  get isCurrent(): boolean {
    return this.#named?.revision === this.#state.currentRevision;
  }

  /** Counts changes and returns true if a new image is due. */
  isDueAfter(changes: number): boolean {
    this.#changes += changes;
    if (this.#changes < this.#changesMin) return false;
    const isDue = this.#changes >= this.#state.index.size / CHANGED_PART;
    if (isDue) this.#changes = 0;
    return isDue;
  }

  /**
   * Call this after a compaction to `revision` has updated the index and before it changes anything else.
   * `maxRemovedKeyRevision` is the highest revision of any key that it removed entirely.
   */
  async beforeRemoval(revision: number, newestGone: number, tools: ImageTools): Promise<void> {
    if (this.#named === undefined || newestGone <= this.#named.revision) return;
    if (this.#state.index.size >= this.#changesMin) await this.write(revision, tools);
    if (newestGone <= this.#named.revision || tools.isAbandoned()) return;
    this.#named = undefined;
    this.#changes = this.#state.index.size;
    forgetImages(this.#state.backend);
  }

  /**
   * Writes an image. No compaction may run concurrently; `compactRevision` is that of the last one. Rejects
   * only if the backend fails.
   */
  write(compactRevision: number, tools: ImageTools): Promise<void> {
    const writing = this.#write(compactRevision, tools);
    this.#writing = writing.catch(() => undefined);
    return writing;
  }

  /** Resolves when no image is being written, which happens soon after the store is closed. */
  get written(): Promise<void> {
    return this.#writing;
  }

  async #write(compactRevision: number, tools: ImageTools): Promise<void> {
    const { index, backend, currentRevision: revision } = this.#state;
    const place = placeOf(this.#images);
    const { log } = this.#images.env;
    const slicer = new TurnSlicer(tools.clock, tools.foreground, SLICE_MS_MAX);
    const pause = async (): Promise<void> => {
      await slicer.pause();
      if (tools.isAbandoned()) throw new Error("the store is closed");
    };
    this.#changes = 0;
    let id: Uint8Array;
    try {
      const factsAtEnd = (): Promise<ImageFacts> => this.#facts(revision, compactRevision, tools);
      id = await prepareIndexImage(place, index, factsAtEnd, pause);
    } catch (error) {
      await discardPreparedImage(place);
      if (!tools.isAbandoned()) warnOfFailure(log, error);
      return;
    }
    nameImages(backend, this.#named === undefined ? [id] : [this.#named.id, id]);
    await (await tools.freeze()).close();
    if (tools.isAbandoned() || placeOf(this.#images).directory !== place.directory) return;
    try {
      await publishIndexImage(place);
    } catch (error) {
      warnOfFailure(log, error);
      // The rename may have succeeded anyway. Without an earlier image, no compaction would invalidate this
      // one.
      if (this.#named === undefined) forgetImages(backend);
      return;
    }
    this.#named = { id, revision };
    nameImages(backend, [id]);
    log.info("saved the index image", { keys: index.size });
  }

  async #facts(
    currentRevision: number,
    compactRevision: number,
    { clock, isWriting, isAbandoned }: ImageTools,
  ): Promise<ImageFacts> {
    while (isWriting() && !isAbandoned()) await sleep(clock, LONG_WRITE_RETRY_MS);
    const { backend, currentRevision: newest } = this.#state;
    const { index: appliedIndex = 0, term: appliedTerm = 0 } = backend.loadApplied() ?? {};
    const { checkpointNumber: checkpoint } = backend;
    const origin = { checkpoint, appliedIndex, appliedTerm, compactRevision };
    return { ...origin, currentRevision, newest, keysTotal: 0 };
  }
}
