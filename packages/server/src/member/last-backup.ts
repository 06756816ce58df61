/**
 * Tracks the time of the cluster's last backup across restarts and replacements. Each member keeps it in a file and
 * tells its peers. A log entry would exclude earlier releases from the cluster as soon as someone saved a snapshot.
 */
import type { Env } from "../base/env/env.ts";
import { readFile, replaceFile } from "../base/env/file-io.ts";
import type { Transport } from "./interfaces.ts";

const FILE = "last-backup";
/** A later time comes from a wrong clock, and would hide that backups have stopped. */
const CLOCK_SKEW_MS_MAX = 3_600_000;
const RETRY_MS_MIN = 1_000;
const RETRY_MS_MAX = 600_000;

export interface LastBackupOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log">;
  readonly directory: string;
  readonly peerIds: () => readonly bigint[];
  readonly transport: Pick<Transport, "activeSince" | "peer">;
  /** Returns the time of the newest snapshot in the archive, or 0. */
  readonly archivedMs: () => number;
}

/** The announcement of the current time to a peer, during one connection. */
interface Announcement {
  readonly activeSince: number;
  readonly startMs: number;
  dueMs: number;
}

export class LastBackup {
  readonly #options: LastBackupOptions;
  readonly #announcements = new Map<bigint, Announcement>();
  #savedMs = 0;
  #writing: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(options: LastBackupOptions) {
    this.#options = options;
  }

  /** In milliseconds since the Unix epoch; undefined if no backup is known. */
  get timeMs(): number | undefined {
    const times = [this.#savedMs, this.#options.archivedMs()].filter((ms) => this.#isValid(ms));
    return times.length === 0 ? undefined : Math.max(...times);
  }

  /** Ignores a missing or corrupt file, because the peers or the next backup replace it. */
  async load(): Promise<void> {
    const { env, directory } = this.#options;
    const bytes = await readFile(env.fs, `${directory}/${FILE}`).catch(() => []);
    this.#savedMs ||= Number(Buffer.from(bytes).toString()) || 0;
  }

  /** Never rejects. */
  record(timeMs: number = Math.floor(this.#options.env.clock.wallMs())): Promise<void> {
    const isKnown = timeMs <= this.#savedMs && this.#isValid(this.#savedMs);
    if (isKnown || !this.#isValid(timeMs) || this.#isStopped) return Promise.resolve();
    this.#savedMs = timeMs;
    this.#announcements.clear();
    this.tick(this.#options.env.clock.monotonicMs());
    this.#writing = this.#writing.then(() => this.#write(timeMs));
    return this.#writing;
  }

  tick(nowMs: number): void {
    if (this.#savedMs === 0) return;
    const { peerIds, transport } = this.#options;
    for (const id of peerIds()) {
      const activeSince = transport.activeSince(id);
      if (activeSince === undefined) continue;
      if (this.#announcements.get(id)?.activeSince !== activeSince) {
        this.#announcements.set(id, { activeSince, startMs: nowMs, dueMs: nowMs });
      }
      const announcement = this.#announcements.get(id)!;
      if (nowMs >= announcement.dueMs) void this.#announce(id, announcement, nowMs);
    }
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#writing;
  }

  #isValid(timeMs: number): boolean {
    const latestMs = this.#options.env.clock.wallMs() + CLOCK_SKEW_MS_MAX;
    return Number.isSafeInteger(timeMs) && timeMs > 0 && timeMs <= latestMs;
  }

  async #announce(id: bigint, announcement: Announcement, nowMs: number): Promise<void> {
    announcement.dueMs = Infinity;
    try {
      await this.#options.transport.peer(id)?.announceBackup(this.#savedMs);
    } catch {
      // A new member refuses until it knows the sender.
      const delayMs = Math.min(RETRY_MS_MAX, RETRY_MS_MIN + nowMs - announcement.startMs);
      announcement.dueMs = nowMs + delayMs;
    }
  }

  async #write(timeMs: number): Promise<void> {
    if (timeMs !== this.#savedMs) return;
    const { env, directory } = this.#options;
    await replaceFile(env.fs, directory, FILE, Buffer.from(`${timeMs}\n`)).catch((error: unknown) =>
      env.log.warn("failed to save the time of the last backup", { error }),
    );
  }
}
