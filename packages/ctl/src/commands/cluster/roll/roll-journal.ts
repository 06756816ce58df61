/** Records the progress of a roll in a local file, which can be written while the cluster is down. */
import { createHash } from "node:crypto";
import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { Io } from "../../../io/io.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { MemberProcess } from "./member-process.ts";

export interface Attempt {
  /** The process that the command is to replace; absent if the member was down. */
  readonly before?: MemberProcess | undefined;
  /** The release before the first attempt, if the command has been run for the member more than once. */
  readonly firstRelease?: string | undefined;
  /** When the command was started, by this host's clock. */
  readonly sinceMs: number;
  /** Absent while the outcome of the command is unknown. */
  readonly hasSucceeded?: boolean;
  /** The process that was seen to stay healthy. */
  readonly after?: MemberProcess | undefined;
}

export interface Contents {
  /** A digest of the arguments. */
  readonly command: string;
  readonly updatedMs: number;
  readonly attempts: Record<string, Attempt>;
}

/** The same command is more likely a new roll than a resumed one after this time. Restarting too many members is safe. */
const RESUMABLE_MS = 3_600_000;

export class RollJournal {
  /** The last roll that did not finish, whatever its command. */
  previous: Contents | undefined;
  readonly #io: Pick<Io, "env" | "err">;
  readonly #path: string;
  readonly #command: string;
  #attempts: Contents["attempts"] = {};
  #saving: Promise<void> = Promise.resolve();
  #hasWarned = false;

  constructor(io: Pick<Io, "env" | "err">, clusterId: bigint, template: readonly string[]) {
    const { XDG_STATE_HOME, HOME } = io.env;
    const directory = XDG_STATE_HOME || join(HOME || homedir(), ".local", "state");
    this.#io = io;
    this.#path = join(directory, "kvorum", `roll-${hexId(clusterId)}.json`);
    this.#command = createHash("sha256").update(JSON.stringify(template)).digest("hex");
  }

  /** Ignores a file that is unreadable, old, or about another command. */
  async load(nowMs: number, startsOver = false): Promise<void> {
    const saved = await readFile(this.#path, "utf8")
      .then((text) => JSON.parse(text) as Contents | null)
      .catch(() => null);
    const isSameRoll =
      saved?.command === this.#command && Math.abs(nowMs - saved.updatedMs) < RESUMABLE_MS;
    this.#attempts = isSameRoll && !startsOver ? { ...saved.attempts } : {};
    this.previous = saved ?? undefined;
  }

  get(id: bigint): Attempt | undefined {
    return this.#attempts[hexId(id)];
  }

  set(id: bigint, attempt: Attempt): Promise<void> {
    this.#attempts[hexId(id)] = attempt;
    return this.save();
  }

  save(): Promise<void> {
    return this.#enqueue(async () => {
      const contents = { command: this.#command, updatedMs: Date.now(), attempts: this.#attempts };
      await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
      await writeFile(`${this.#path}.tmp`, JSON.stringify(contents));
      await rename(`${this.#path}.tmp`, this.#path);
    });
  }

  remove(): Promise<void> {
    return this.#enqueue(() => rm(this.#path, { force: true }));
  }

  #enqueue(change: () => Promise<void>): Promise<void> {
    this.#saving = this.#saving.then(change).catch((error: unknown) => {
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      this.#io.err(
        `Warning: cannot record the progress, so an interrupted roll will start over: ${(error as Error).message}\n`,
      );
    });
    return this.#saving;
  }
}
