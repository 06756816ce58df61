/** Archives the versions that one compaction drops, in a new segment. */
import type { Clock } from "../../env/env.ts";
import type { CompactionJob, CompactionTools, DroppedRevisions } from "../../mvcc/compaction.ts";
import type { DropRevision } from "../../mvcc/index/key-index.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import { TurnSlicer } from "../../mvcc/turn.ts";
import { forgetOrigins } from "../origins/forget-origins.ts";
import type { Origins } from "../origins/origins.ts";
import { DroppedVersions } from "./dropped-versions.ts";
import { originsFor } from "./origins-for.ts";
import type { Purge, Purges } from "./purges.ts";
import { noteRemoval } from "./removal-mark.ts";
import type { Segment } from "./segment-reader.ts";
import type { SegmentWriter } from "./segment-writer.ts";
import type { Segments } from "./segments.ts";
import type { Turn } from "./turns.ts";

export interface KeptCompactionOptions {
  readonly state: StoreState;
  readonly job: CompactionJob;
  readonly tools: CompactionTools;
  readonly turn: Turn;
  readonly segments: Segments;
  /** Everything up to this revision is already archived, or lost. */
  readonly keptTo: number;
  readonly clock: Clock;
  readonly origins: Origins;
  readonly purges: Purges;
  /** Called when the index has dropped the versions. Never rejects. */
  readonly onDropped: () => Promise<void>;
}

export class KeptCompaction implements DroppedRevisions {
  readonly isListening: boolean;
  readonly add: DropRevision;
  readonly #options: KeptCompactionOptions;
  readonly #versions: DroppedVersions;
  /** The purges that are applied to the segment. */
  readonly #heeded: readonly Purge[];
  readonly #slicer: TurnSlicer;
  /** The segment after it is written and before it becomes visible to readers. */
  #segment: Segment | undefined;

  constructor(options: KeptCompactionOptions) {
    const { keptTo, purges, clock, tools, job } = options;
    this.#options = options;
    this.isListening = keptTo < job.revision;
    this.#versions = new DroppedVersions({ keptTo, purges });
    this.#heeded = purges.all;
    this.#slicer = new TurnSlicer(clock, tools.foreground);
    this.add = this.#versions.add;
  }

  endKey(key: string, nextMain: number | undefined): void {
    this.#versions.endKey(key, nextMain);
  }

  async keep(): Promise<void> {
    const { segments, tools, turn } = this.#options;
    try {
      if (this.isListening) this.#segment = await this.#write();
      await turn.stayAlone();
    } catch (error) {
      await turn.stayAlone();
      if (!tools.isAbandoned()) await segments.lose("failed to archive the history", error);
    }
  }

  async dropped(): Promise<void> {
    const { state, job, tools, segments, origins, purges, onDropped } = this.#options;
    if (this.#segment !== undefined) segments.add(this.#segment);
    this.#segment = undefined;
    await onDropped();
    if (tools.isAbandoned()) return;
    noteRemoval(state.backend, job.revision);
    purges.compacted(job.revision, this.#heeded);
    await forgetOrigins(origins, state, job.revision, this.#slicer);
  }

  async close(): Promise<void> {
    const { segments, turn } = this.#options;
    if (this.#segment !== undefined) await segments.discard(this.#segment);
    turn.end();
  }

  /** Resolves to undefined if the compaction is canceled. */
  #write(): Promise<Segment | undefined> {
    const { state, job, tools, turn, segments, keptTo: previous, clock, origins } = this.#options;
    const { revision } = job;
    // A timestamp in the future would keep this segment, and all later ones, beyond the retention.
    const timeMs = Math.min(origins.timeFrom(revision) ?? Infinity, Math.floor(clock.wallMs()));
    const span = { previous, revision, timeMs };
    const pause = (): Promise<void> => this.#slicer.pause();
    const write = async (writer: SegmentWriter): Promise<boolean> => {
      const { isAbandoned } = tools;
      await this.#versions.writeTo(writer, state, { slicer: this.#slicer, isAbandoned });
      if (isAbandoned()) return false;
      const mains = await this.#versions.earlierMains(pause);
      for await (const page of originsFor(origins, mains, span, pause)) {
        writer.addOrigins(page);
        await pause();
      }
      return !tools.isAbandoned();
    };
    return segments.write(span, write, (work) => turn.alone(work));
  }
}
