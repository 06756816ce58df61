/** The file `STORE`, which names the directory of the live engine. */
import { readFile, replaceFile, tryStat } from "../env/file-io.ts";
import type { FileSystem } from "../env/file-system.ts";
import { CorruptionError } from "../lib/corruption-error.ts";
import { errorCode } from "../lib/error-code.ts";
import { Mutex } from "../lib/mutex.ts";

export const POINTER = "STORE";

/** The number in the name of the live store. Undefined in a directory that has never held a store. */
export async function readPointer(fs: FileSystem, memberDir: string): Promise<number | undefined> {
  const path = `${memberDir}/${POINTER}`;
  if ((await tryStat(fs, path)) === undefined) {
    await refuseContent(fs, memberDir);
    return undefined;
  }
  const text = Buffer.from(await readFile(fs, path)).toString("latin1");
  const number = parseStoreName(text.replace(/\n$/, ""));
  if (
    number === undefined ||
    (await tryStat(fs, `${memberDir}/${storeName(number)}`)) === undefined
  ) {
    const reason = number === undefined ? "it names no store" : `${storeName(number)} is missing`;
    throw new CorruptionError(path, 0, reason + remedy(await storesIn(fs, memberDir)));
  }
  return number;
}

export function writePointer(fs: FileSystem, memberDir: string, number: number): Promise<void> {
  return replaceFile(fs, memberDir, POINTER, Buffer.from(`${storeName(number)}\n`));
}

/** Where a store is. Its engine moves to another directory when the disk was full. */
export interface Place {
  number: number;
  standing: Standing;
}

/** A staged store is being filled beside the live one. It either replaces that one or is discarded. */
export type Standing = "staged" | "live" | "replaced";

/** Keeps `STORE` in step with the live store, which can be replaced and moved at the same time. */
export class LivePointer {
  readonly #fs: FileSystem;
  readonly #memberDir: string;
  /** The number that `STORE` names. */
  #named: number;
  #live: Place | undefined;
  readonly #mutex = new Mutex();

  constructor(fs: FileSystem, memberDir: string, named: number) {
    this.#fs = fs;
    this.#memberDir = memberDir;
    this.#named = named;
  }

  /** The store there is the live one from now on. */
  pointTo(place: Place): Promise<void> {
    return this.#mutex.run(async () => {
      await this.#name(place.number);
      if (this.#live !== undefined) this.#live.standing = "replaced";
      place.standing = "live";
      this.#live = place;
    });
  }

  /** The store at this place has moved, be it the live one or not. */
  moved(place: Place, number: number): Promise<void> {
    return this.#mutex.run(async () => {
      if (this.#live === place) await this.#name(number);
      place.number = number;
    });
  }

  async #name(number: number): Promise<void> {
    if (this.#named === number) return;
    await writePointer(this.#fs, this.#memberDir, number);
    this.#named = number;
  }
}

export function storeName(number: number): string {
  return `store-${number.toString(16).padStart(16, "0")}`;
}

/** Creates a directory for a store, with this number or a higher one. No other process uses it, even if one starts now. */
export async function createStore(
  fs: FileSystem,
  memberDir: string,
  lowest: number,
): Promise<number> {
  for (let number = lowest; ; number++) {
    try {
      await fs.mkdir(`${memberDir}/${storeName(number)}`, 0o700);
      return number;
    } catch (error) {
      if (errorCode(error) !== "EEXIST") throw error;
    }
  }
}

export function parseStoreName(name: string): number | undefined {
  const match = /^store-([0-9a-f]{16})$/.exec(name);
  const number = match === null ? Number.NaN : Number.parseInt(match[1]!, 16);
  return Number.isSafeInteger(number) ? number : undefined;
}

/** The pointer is written before anything is put into a store, and before there is a log. */
async function refuseContent(fs: FileSystem, memberDir: string): Promise<void> {
  const stores = await storesIn(fs, memberDir);
  const hasLog =
    (await tryStat(fs, `${memberDir}/wal`)) !== undefined &&
    (await fs.readdir(`${memberDir}/wal`)).some((name) => name.endsWith(".wal"));
  if (stores.length > 0 || hasLog) {
    const reason = `the file is missing${remedy(stores)}`;
    throw new CorruptionError(`${memberDir}/${POINTER}`, 0, reason);
  }
}

/** The names of stores that are not empty. */
async function storesIn(fs: FileSystem, memberDir: string): Promise<string[]> {
  const stores: string[] = [];
  for (const name of await fs.readdir(memberDir)) {
    if (parseStoreName(name) === undefined) continue;
    if ((await fs.readdir(`${memberDir}/${name}`)).length > 0) stores.push(name);
  }
  return stores;
}

function remedy(stores: readonly string[]): string {
  if (stores.length === 0) {
    return ", and no store is there: restore a snapshot, or let the member join anew";
  }
  return stores.length === 1
    ? `; to mend it, put the line ${stores[0]!} into it`
    : `; one of ${stores.join(", ")} is the member's: save all, then put the line with its name into the file`;
}
