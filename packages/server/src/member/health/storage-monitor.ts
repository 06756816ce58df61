/**
 * Establishes that a member's storage works: its disks sync a write, and the files that the next start needs are in
 * place. Serving requests shows neither, because reads come from memory and open descriptors, and an idle member
 * writes nothing.
 */
import type { MemberFault } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import type { FileDamage } from "../../base/env/file-damage.ts";
import { withFile, writeFully } from "../../base/env/file-io.ts";
import { isOutOfSpace } from "../../base/env/out-of-space.ts";
import { sleep } from "../../base/env/sleep.ts";
import { errorCode, toError } from "../../base/lib/error-code.ts";

export interface StorageMonitorOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log">;
  readonly dataDirectory: string;
  readonly walDirectory: string;
  readonly findDamage: () => Promise<readonly FileDamage[]>;
  /** A disk operation that takes longer than this is a stall. */
  readonly stallMs: number;
}

/** The file that is written in each directory. Nothing reads it. */
const PROBE_NAME = "PROBE";
const PROBE_DATA = new Uint8Array(4096).fill(1);
/** The pause between rounds, which bounds the load that unauthenticated health checks can cause. */
const PAUSE_MS = 100;
/** Stalls are measured in timer steps, so that a pause of the whole process is not taken for one. */
const STEP_MS = 100;
/** Files are also checked without a request, for the log and the metrics. */
const FILE_CHECK_INTERVAL_MS = 10_000;
const DETAILS_MAX = 3;

const DAMAGE_FAULTS: Readonly<Record<FileDamage["kind"], MemberFault>> = {
  lost: { kind: "fileLost", message: "data files were deleted or truncated" },
  corrupt: { kind: "corrupt", message: "the storage engine has found corruption" },
};

export class StorageMonitor {
  readonly #options: StorageMonitorOptions;
  /** The latest result of each step of a round, keyed by what the step examines. */
  readonly #results = new Map<string, readonly MemberFault[]>();
  #stall: MemberFault | undefined;
  /** The callers of `check` that the current round serves, and those that wait for the next one. */
  #current: PromiseWithResolvers<void> | undefined;
  #next: PromiseWithResolvers<void> | undefined;
  #isRunning = false;
  #isStopped = false;
  #nextFileCheckMs: number;
  #logged = new Set<string>();

  constructor(options: StorageMonitorOptions) {
    this.#options = options;
    this.#nextFileCheckMs = options.env.clock.monotonicMs() + FILE_CHECK_INTERVAL_MS;
  }

  /** The faults as of the last check. */
  get faults(): MemberFault[] {
    return [...[...this.#results.values()].flat(), ...(this.#stall ? [this.#stall] : [])];
  }

  /**
   * Resolves once `faults` reflects a round that started after this call, or as soon as a disk is known to be stalled.
   * Concurrent calls share a round, so a stalled disk blocks one thread. Never rejects.
   */
  check(): Promise<void> {
    if (this.#stall !== undefined || this.#isStopped) return Promise.resolve();
    const { promise } = (this.#next ??= Promise.withResolvers<void>());
    if (!this.#isRunning) void this.#run();
    return promise;
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextFileCheckMs || this.#isRunning || this.#isStopped) return;
    this.#nextFileCheckMs = nowMs + FILE_CHECK_INTERVAL_MS;
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
    this.#release();
  }

  /** Never rejects. */
  async #run(): Promise<void> {
    const { env, dataDirectory, walDirectory } = this.#options;
    this.#isRunning = true;
    do {
      [this.#current, this.#next] = [this.#next, undefined];
      await this.#step("the data files", () => this.#checkFiles());
      // An idle member that nobody asks writes nothing.
      if (this.#current !== undefined || this.faults.some(({ kind }) => kind === "diskError")) {
        await this.#step("the data directory", () => this.#probe(`${dataDirectory}/member`));
        await this.#step("the WAL directory", () => this.#probe(walDirectory));
      }
      this.#logChanges();
      this.#current?.resolve();
      await sleep(env.clock, PAUSE_MS);
    } while (this.#next !== undefined);
    this.#isRunning = false;
  }

  async #step(subject: string, examine: () => Promise<MemberFault[]>): Promise<void> {
    if (this.#isStopped) return;
    const { env, stallMs } = this.#options;
    let waitedMs = 0;
    const onTimer = (): void => {
      waitedMs += STEP_MS;
      if (waitedMs < stallMs) {
        timer = env.clock.setTimer(STEP_MS, onTimer);
        return;
      }
      this.#stall = { kind: "diskStalled", message: `disk stall: no response from ${subject}` };
      this.#logChanges();
      this.#release();
    };
    let timer = env.clock.setTimer(STEP_MS, onTimer);
    const faults = await examine().catch((error: unknown): MemberFault[] => {
      const message = `disk error: cannot access ${subject}`;
      return [{ kind: "diskError", message, detail: toError(error).message }];
    });
    timer.cancel();
    this.#stall = undefined;
    this.#results.set(subject, faults);
  }

  #release(): void {
    this.#current?.resolve();
    this.#next?.resolve();
    this.#next = undefined;
  }

  async #checkFiles(): Promise<MemberFault[]> {
    const damage = await this.#options.findDamage();
    return Object.entries(DAMAGE_FAULTS).flatMap(([kind, fault]) => {
      const details = damage.filter((item) => item.kind === kind).map(({ detail }) => detail);
      const more = details.length > DETAILS_MAX ? ["and more"] : [];
      const detail = [...details.slice(0, DETAILS_MAX), ...more].join("; ");
      return details.length === 0 ? [] : [{ ...fault, detail }];
    });
  }

  async #probe(directory: string): Promise<MemberFault[]> {
    const path = `${directory}/${PROBE_NAME}`;
    const options = { access: "read-write", create: "if-missing", dataSync: true } as const;
    try {
      await withFile(this.#options.env.fs, path, options, (file) =>
        writeFully(file, PROBE_DATA, 0),
      );
    } catch (error) {
      // A full disk and a deleted directory are reported as such, and the disk did respond.
      if (!isOutOfSpace(error) && errorCode(error) !== "ENOENT") throw error;
    }
    return [];
  }

  #logChanges(): void {
    if (this.#isStopped) return;
    const { log } = this.#options.env;
    const { faults } = this;
    for (const { message, detail } of faults.filter(({ message }) => !this.#logged.has(message))) {
      log.warn(message, { detail, remedy: "run kvorumctl status before restarting this member" });
    }
    if (faults.length === 0 && this.#logged.size > 0) log.info("the storage checks pass again");
    this.#logged = new Set(faults.map(({ message }) => message));
  }
}
