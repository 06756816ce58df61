/** Records the progress of a roll in a local file, which can be written while the cluster is down. */
import { createHash } from "node:crypto";
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { EtcdFlags } from "../../../diagnosis/inherited-differences.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import type { Io } from "../../../io/io.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { MemberProcess } from "./member-process.ts";
import { AtomicFile } from "../../../io/atomic-file.ts";
import { getStateHome } from "../../../io/state-home.ts";

export interface Attempt {
  /** The process that the command is to replace; absent if the member was down. */
  readonly before?: MemberProcess | undefined;
  /** The release before the first attempt, if the command has been run for the member more than once. */
  readonly firstRelease?: string | undefined;
  /** The flags that the member showed while it ran etcd. */
  readonly etcdFlags?: EtcdFlags | undefined;
  /** When the command was started, by this host's clock. */
  readonly sinceMs: number;
  /** Absent while the outcome of the command is unknown. */
  readonly hasSucceeded?: boolean;
  /** The process that was seen to stay healthy. */
  readonly after?: MemberProcess | undefined;
}

/** Lets a later run find the members when the given endpoints no longer list them. */
export interface SavedCluster {
  /** The value of `--endpoints`. */
  readonly endpoints: readonly string[];
  /** The IDs are hexadecimal. */
  readonly members: readonly (Pick<MemberState, "name" | "endpoint" | "peerUrls" | "isLearner"> & {
    readonly id: string;
  })[];
}

export interface Contents {
  /** Kvorum 0.5.0 records neither the cluster nor the process that runs the roll. */
  readonly cluster?: SavedCluster | undefined;
  readonly pid?: number;
  /** A digest of the arguments. */
  readonly command: string;
  readonly updatedMs: number;
  readonly attempts: Record<string, Attempt>;
}

/** The same command is more likely a new roll than a resumed one after this time. Restarting too many members is safe. */
const RESUMABLE_MS = 3_600_000;

function getDirectory(env: Io["env"]): string {
  return join(getStateHome(env) ?? join(homedir(), ".local", "state"), "kvorum");
}

const readContents = (path: string): Promise<Contents | null> =>
  readFile(path, "utf8")
    .then((text) => JSON.parse(text) as Contents | null)
    .catch(() => null);

/** Returns the cluster of the latest resumable roll that was given these endpoints, whatever its command. */
export async function findSavedCluster(
  env: Io["env"],
  endpoints: readonly string[],
  nowMs: number,
): Promise<{ readonly id: bigint; readonly cluster: SavedCluster } | undefined> {
  const directory = getDirectory(env);
  const found = [];
  for (const name of await readdir(directory).catch(() => [])) {
    const id = /^roll-([\da-f]+)\.json$/.exec(name)?.[1];
    if (id === undefined) continue;
    const { cluster, updatedMs = 0 } = (await readContents(join(directory, name))) ?? {};
    const ageMs = Math.abs(nowMs - updatedMs);
    if (cluster?.endpoints.join() === endpoints.join() && ageMs < RESUMABLE_MS) {
      found.push({ id: BigInt(`0x${id}`), cluster, ageMs });
    }
  }
  return found.toSorted((a, b) => a.ageMs - b.ageMs)[0];
}

export class RollJournal {
  /** The last roll that did not finish, whatever its command. */
  previous: Contents | undefined;
  readonly #io: Pick<Io, "env" | "err">;
  readonly #path: string;
  readonly #command: string;
  readonly #cluster: SavedCluster | undefined;
  #attempts: Contents["attempts"] = {};
  #saving: Promise<void> = Promise.resolve();
  #hasWarned = false;

  constructor(
    io: Pick<Io, "env" | "err">,
    clusterId: bigint,
    template: readonly string[],
    cluster?: SavedCluster,
  ) {
    this.#cluster = cluster;
    this.#io = io;
    this.#path = join(getDirectory(io.env), `roll-${hexId(clusterId)}.json`);
    this.#command = createHash("sha256").update(JSON.stringify(template)).digest("hex");
  }

  /** Ignores a file that is unreadable, old, or about another command. */
  async load(nowMs: number, startsOver = false): Promise<void> {
    const saved = await readContents(this.#path);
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
      const contents = {
        command: this.#command,
        updatedMs: Date.now(),
        attempts: this.#attempts,
        cluster: this.#cluster,
        pid: process.pid,
      };
      await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
      AtomicFile.writeSync({ path: this.#path, text: JSON.stringify(contents) });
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
