/**
 * Measures the age of revisions in the member's own running time, by the monotonic clock. Neither its wall clock nor
 * the timestamps of its peers can therefore expire history early, or keep it too long. The ages are saved in a file,
 * so that they add up across restarts. Losing the file only prolongs the history.
 */
import type { Clock } from "../../../base/env/env.ts";
import { readFile, replaceFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";

const SAVE_MS_MIN = 1_000;
const SAVE_MS_MAX = 60_000;

export interface AgesKind {
  readonly file: string;
  /** A revision's age is underestimated by at most this fraction. */
  readonly precision: number;
  /** Only the wall clock covers the time from the last save to a start. It is trusted for this many save intervals. */
  readonly trustedIntervals: number;
}

const HISTORY_AGES: AgesKind = { file: "history-ages", precision: 1 / 24, trustedIntervals: 2 };

/** The member had reached `revision` at this monotonic time, which is negative for an earlier process. */
interface Sample {
  readonly revision: number;
  readonly atMs: number;
}

interface SavedAges {
  readonly wallMs: number;
  readonly ages: readonly (readonly [revision: number, ageMs: number])[];
}

export interface RevisionAgesOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly directory: string;
  readonly retentionMs: () => number;
}

export class RevisionAges {
  readonly #options: RevisionAgesOptions;
  readonly #kind: AgesKind;
  /** Oldest first. */
  #samples: Sample[] = [];
  #savedMs = -Infinity;
  #saving: Promise<void> | undefined;

  constructor(options: RevisionAgesOptions, kind: AgesKind = HISTORY_AGES) {
    this.#kind = kind;
    this.#options = options;
  }

  /** The newest revision that has reached the retention period; 0 if there is none. */
  get expiredRevision(): number {
    const { clock, retentionMs } = this.#options;
    if (retentionMs() === 0) return Infinity;
    const oldestMs = clock.monotonicMs() - retentionMs();
    return this.#samples.findLast(({ atMs }) => atMs <= oldestMs)?.revision ?? 0;
  }

  get intervalMs(): number {
    return Math.max(SAVE_MS_MIN, Math.min(SAVE_MS_MAX, this.#options.retentionMs() / 10));
  }

  /** Never rejects. */
  async load(): Promise<void> {
    const { fs, clock, directory } = this.#options;
    const bytes = await readFile(fs, `${directory}/${this.#kind.file}`).catch(() => undefined);
    const saved = bytes && decode(Buffer.from(bytes));
    if (saved === undefined) return;
    const gapMs = Math.max(
      0,
      Math.min(clock.wallMs() - saved.wallMs, this.#kind.trustedIntervals * this.intervalMs),
    );
    const savedMs = clock.monotonicMs() - gapMs;
    this.#samples = saved.ages.map(([revision, ageMs]) => ({ revision, atMs: savedMs - ageMs }));
  }

  forgetAbove(revision: number): void {
    this.#samples = this.#samples.filter((sample) => sample.revision <= revision);
  }

  /** Records that the member has reached `revision`. */
  observe(revision: number): void {
    if (revision <= (this.#samples.at(-1)?.revision ?? 0)) return;
    const nowMs = this.#options.clock.monotonicMs();
    const expired = this.expiredRevision;
    const all = this.#samples.filter((sample) => sample.revision >= expired);
    all.push({ revision, atMs: nowMs });
    // The revisions of a dropped sample count from the next one. The number of samples grows logarithmically.
    this.#samples = [];
    for (const [position, sample] of all.entries()) {
      const [previous, next] = [this.#samples.at(-1), all[position + 1]];
      const isRedundant =
        previous && next && next.atMs - previous.atMs <= (nowMs - next.atMs) * this.#kind.precision;
      if (isRedundant !== true) this.#samples.push(sample);
    }
  }

  /** Never rejects: after a failure, the file holds lower ages, which is safe. */
  async saveIfDue(): Promise<void> {
    const isDue = this.#options.clock.monotonicMs() - this.#savedMs >= this.intervalMs;
    if (isDue && this.#saving === undefined) await this.save();
  }

  /** Never rejects. */
  async save(): Promise<void> {
    const { fs, clock, directory, retentionMs } = this.#options;
    while (this.#saving !== undefined) await this.#saving;
    if (retentionMs() === 0) return;
    const nowMs = clock.monotonicMs();
    this.#savedMs = nowMs;
    const ages = this.#samples.map(
      ({ revision, atMs }) => [revision, Math.floor(nowMs - atMs)] as const,
    );
    const saved: SavedAges = { wallMs: Math.floor(clock.wallMs()), ages };
    const bytes = withChecksum(JSON.stringify(saved));
    this.#saving = replaceFile(fs, directory, this.#kind.file, bytes).catch(() => undefined);
    await this.#saving;
    this.#saving = undefined;
  }
}

/** Two lines: the JSON document, and its CRC-32C. */
function withChecksum(line: string): Buffer {
  return Buffer.from(`${line}\n${crc32c(Buffer.from(line))}\n`);
}

function decode(bytes: Buffer): SavedAges | undefined {
  const [line = ""] = bytes.toString().split("\n");
  return line !== "" && bytes.equals(withChecksum(line))
    ? (JSON.parse(line) as SavedAges)
    : undefined;
}
