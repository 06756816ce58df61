import { readFile } from "node:fs/promises";
import { RestoreDetector } from "@kvorum/client";
import type { KeyRange, ResponseHeader } from "@kvorum/proto";
import { toUtf8 } from "@kvorum/proto/text";
import { badArguments, type CtlError, interruptedError, ioError } from "../../ctl-error.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { runOnExit } from "../../io/run-on-exit.ts";
import { formatOsError } from "../../io/os-error.ts";
import { parseJson } from "../../plain-json.ts";

const SAVE_DELAY_MIN_MS = 100;
/** Saving takes at most a tenth of a busy watch's time, however slow the disk is. */
const SAVE_DELAY_FACTOR = 9;

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

/** Identifies a watch. A saved position is invalid for another key range, another pattern or another cluster. */
export interface WatchIdentity {
  readonly range: KeyRange;
  readonly glob?: string | undefined;
  readonly clusterId: bigint;
}

export class PositionFile {
  readonly #path: string;
  readonly #identity: Record<"cluster" | "key" | "rangeEnd" | "glob", string | undefined>;
  #stored: Readonly<Record<string, unknown>> = {};
  /** The Raft term of a linearizable read, and the last time at which its history was current. */
  #seen: { readonly term: number; termAt: number } | undefined;
  #unsaved: number | undefined;
  #delay: NodeJS.Timeout | undefined;
  #cancelExitSave: (() => void) | undefined;

  constructor(path: string, { range, glob, clusterId }: WatchIdentity) {
    this.#path = path;
    this.#identity = {
      cluster: clusterId.toString(16),
      key: base64(range.key),
      rangeEnd: base64(range.rangeEnd),
      glob,
    };
  }

  /** Returns the last revision whose events were handled, or undefined if the file does not exist. */
  async read(): Promise<number | undefined> {
    let text: string;
    try {
      text = toUtf8(await readFile(this.#path)).toString();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw ioError(formatOsError("open", error, this.#path), { cause: error });
    }
    const stored = parse(text);
    if (stored === undefined) throw this.#invalidFileError("is not a watch --resume-file");
    const { cluster, key, rangeEnd, glob } = this.#identity;
    if (stored["cluster"] !== cluster) {
      throw badArguments(
        `${this.#path} belongs to another cluster, or precedes a restore: ${this.#remedy}`,
      );
    }
    const isSameRange = stored["key"] === key && stored["rangeEnd"] === rangeEnd;
    if (!isSameRange) throw this.#invalidFileError("belongs to a watch on other keys");
    if (stored["glob"] !== glob)
      throw this.#invalidFileError("belongs to a watch with another --glob");
    this.#stored = stored;
    return Number(stored["revision"]);
  }

  /** Compares the file as `read` found it with a linearizable read, because a restore may keep the cluster ID. */
  precedesRestore(header: ResponseHeader): boolean {
    const { revision = 0, term = 0, termAt } = this.#stored;
    const saved = { clusterId: 0n, revision: Number(revision), raftTerm: Number(term) };
    return RestoreDetector.isRestoredSince(saved, Number(termAt), header);
  }

  /** Makes the later positions refer to the cluster that has sent this header of a linearizable read. */
  setCluster({ clusterId, raftTerm }: ResponseHeader): void {
    this.#save();
    this.#identity.cluster = clusterId.toString(16);
    this.#seen = { term: raftTerm, termAt: Date.now() };
  }

  /** Saves the position at once, unless a save has just ended. It is then saved after a delay, or when the process exits. */
  write(revision: number): void {
    this.#unsaved = revision;
    if (this.#seen !== undefined) this.#seen.termAt = Date.now();
    this.#cancelExitSave ??= runOnExit(() => this.#trySave());
    if (this.#delay === undefined) this.#save();
  }

  /** Returns the error of a watch that cannot report every change since its position. */
  gapError(cause: string): CtlError {
    return interruptedError(`${cause}, so the watch would miss changes: ${this.#remedy}`);
  }

  get #remedy(): string {
    return (
      `read the keys again with "get -w json", remove ${this.#path}, ` +
      "and watch with --rev set to that response's revision plus 1"
    );
  }

  close(): void {
    try {
      this.#save();
    } finally {
      clearTimeout(this.#delay);
      this.#cancelExitSave?.();
    }
  }

  #save(): void {
    clearTimeout(this.#delay);
    this.#delay = undefined;
    if (this.#unsaved === undefined) return;
    const [path, startMs] = [this.#path, performance.now()];
    const text = `${JSON.stringify({ ...this.#identity, ...this.#seen, revision: this.#unsaved })}\n`;
    try {
      AtomicFile.writeSync({ path, text });
    } catch (error) {
      const reason = formatOsError("open", error, `${path}.part`);
      throw ioError(`could not write ${path} (${reason})`, { cause: error });
    }
    this.#unsaved = undefined;
    const delayMs = Math.max(SAVE_DELAY_MIN_MS, SAVE_DELAY_FACTOR * (performance.now() - startMs));
    this.#delay = setTimeout(() => this.#trySave(), delayMs);
  }

  #trySave(): void {
    try {
      this.#save();
    } catch {
      // The next `write` or `close` tries again, and reports the error. An old position only repeats events.
    }
  }

  #invalidFileError(reason: string): CtlError {
    return badArguments(`${this.#path} ${reason}: specify another file or remove it`);
  }
}

function parse(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(text);
  const isObject = typeof value === "object" && value !== null && "revision" in value;
  return isObject && Number.isSafeInteger(value.revision) ? { ...value } : undefined;
}
