/** The object store of a run, and the points that the cluster has reported as restorable. */
import {
  parseLogName,
  timelineDirectory,
} from "../../../packages/server/src/store/archive/layout.ts";
import type { Prng } from "../../../packages/server/src/base/lib/testing/prng.ts";
import type {
  BackupSource,
  BackupTarget,
} from "../../../packages/server/src/config/backup-target.ts";
import type { ObjectStore } from "../../../packages/server/src/base/object-store/object-store.ts";
import { parseStoreUrl } from "../../../packages/server/src/base/object-store/store-url.ts";
import {
  type ArchiveFaults,
  SimArchive,
} from "../../../packages/server/src/testing/sim/sim-archive.ts";
import type { SimClock, SimTime } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import type { Machine } from "./machine.ts";
import type { State } from "./trace.ts";
import type { KvorumDeps } from "../../../packages/server/src/features/features.ts";

export const ARCHIVE_URL = "s3://backups/main";
export const OTHER_ARCHIVE_URL = "s3://backups/other";
export const DAY_MS: number = 24 * 3_600_000;

export interface RestorablePoint {
  readonly url: string;
  readonly timeline: string;
  readonly revision: number;
  /** The state that the reporting member had at that revision, unless it received a later snapshot. */
  readonly state: State | undefined;
}

export class Archives {
  /** In the order in which they were first reported. */
  readonly points: RestorablePoint[] = [];
  /** The timelines that trial copies have written. */
  readonly trials = new Set<string>();
  readonly #stores: ReadonlyMap<string, SimArchive>;
  readonly #reported = new Set<string>();
  readonly #snapshotIntervalMs: number;

  constructor(time: SimTime, prng: Prng) {
    this.#stores = new Map(
      [ARCHIVE_URL, OTHER_ARCHIVE_URL].map((url) => [url, new SimArchive({ time, prng })]),
    );
    this.#snapshotIntervalMs = prng.chance(0.8) ? 2_000 + prng.nextInt(8_000) : DAY_MS;
  }

  find(url: string): SimArchive {
    return this.#stores.get(url.split("?")[0]!)!;
  }

  setFaults(faults: ArchiveFaults): void {
    for (const store of this.#stores.values()) store.faults = faults;
  }

  connect(client: string, clock: SimClock, url: string): ObjectStore {
    // kvorumctl looks in the bucket's root for a snapshot that has the name of an empty archive.
    const archive = this.find(url === "s3://backups" ? ARCHIVE_URL : url);
    return { ...archive.connect(client, clock), url };
  }

  /** A run is far shorter than the retention period, so nothing may ever be pruned. */
  memberDeps(name: string, clock: SimClock): Partial<KvorumDeps> {
    const flags = {
      url: parseStoreUrl(ARCHIVE_URL),
      recipients: [],
      retentionMs: 7 * DAY_MS,
      retentionCount: 0,
      snapshotIntervalMs: this.#snapshotIntervalMs,
      uploadIntervalMs: 500,
      spoolBytes: 2 ** 20,
    };
    const open = (values: Parameters<BackupSource["open"]>[0]): BackupTarget => ({
      store: this.connect(name, clock, values.url.text),
      encryptor: undefined,
      retention: { ageMs: values.retentionMs, count: values.retentionCount },
      snapshotIntervalMs: values.snapshotIntervalMs,
      uploadIntervalMs: values.uploadIntervalMs,
      spoolBytesMax: values.spoolBytes,
    });
    return {
      backup: open(flags),
      backupSource: { flags, open: (values) => Promise.resolve(open(values)) },
    };
  }

  /** The highest revision in the log objects of the timeline that was last reported. */
  get archivedRevision(): number {
    const { url, timeline, revision } = this.points.at(-1)!;
    const logs = [...this.find(url).objects]
      .filter(([name]) => name.startsWith(timelineDirectory(timeline)))
      .flatMap(([name, { length }]) => parseLogName(name, length) ?? []);
    return Math.max(revision, ...logs.map((log) => log.revision));
  }

  /** Records what a member of the production cluster reports as restorable. */
  observe({ port, states }: Machine): void {
    if (port?.isReady !== true || port.member.health.unavailableReason !== undefined) return;
    const { timeline, progress } = port.member.features.backup.service.status();
    const { url, restorableRevision: revision, snapshotIndex } = progress!;
    const key = `${url} ${timeline} ${revision}`;
    // Until a new timeline has a snapshot, the report is still about its predecessor.
    if (snapshotIndex < (port.member.core.state.backup.timeline?.startIndex ?? Infinity)) return;
    if (revision === 0 || this.#reported.has(key)) return;
    this.#reported.add(key);
    this.points.push({ url, timeline, revision, state: states.get(revision) });
  }
}
