import { checkFile, type FileDamage, lostFile } from "../../../base/env/file-damage.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { errorCode } from "../../../base/lib/error-code.ts";
import { LOG, MANIFEST } from "./current-file.ts";

/** A large store has thousands of tables, so each check measures only this many, in turn. */
const SIZES_PER_CHECK = 64;

/** Resolves to the names and sizes of the files that the database needs at the moment. */
export type LiveFileLister = () => Promise<ReadonlyMap<string, number>>;

/** Finds the files that were deleted or truncated under an open LevelDB or RocksDB database. */
export class LiveFileCheck {
  readonly #fs: FileSystem;
  readonly #directory: string;
  readonly #list: LiveFileLister;
  #damaged: readonly string[] = [];
  #next = 0;
  #running: Promise<FileDamage[]> | undefined;

  /** Calls of `list` do not overlap. */
  constructor(fs: FileSystem, directory: string, list: LiveFileLister) {
    this.#fs = fs;
    this.#directory = directory;
    this.#list = list;
  }

  run(): Promise<FileDamage[]> {
    this.#running ??= this.#run().finally(() => (this.#running = undefined));
    return this.#running;
  }

  async #run(): Promise<FileDamage[]> {
    try {
      return await this.#check();
    } catch (error) {
      if (errorCode(error) !== "ENOENT") throw error;
      return [lostFile((error as { path?: string }).path ?? this.#directory, "missing")];
    }
  }

  async #check(): Promise<FileDamage[]> {
    const live = await this.#list();
    const names = await this.#fs.readdir(this.#directory);
    const present = new Set(names);
    const all = [...live.keys()];
    if (this.#next >= all.length) this.#next = 0;
    const suspects = new Set([
      ...this.#damaged,
      ...all.filter((name) => !present.has(name)).slice(0, SIZES_PER_CHECK),
      ...all.slice(this.#next, this.#next + SIZES_PER_CHECK),
    ]);
    this.#next += SIZES_PER_CHECK;
    const results = await Promise.all(
      [...suspects].map(async (name) => {
        const damage = await checkFile(this.#fs, `${this.#directory}/${name}`, live.get(name));
        return damage === undefined ? [] : [{ name, damage }];
      }),
    );
    let found = results.flat();
    if (found.length > 0) {
      // The engine deletes a file only after it has stopped listing it.
      const stillLive = await this.#list();
      found = found.filter(({ name }) => stillLive.has(name));
    }
    this.#damaged = found.map(({ name }) => name);
    const required = { CURRENT: /^CURRENT$/, "MANIFEST-*": MANIFEST, "*.log": LOG };
    const absent = Object.entries(required)
      .filter(([, pattern]) => !names.some((name) => pattern.test(name)))
      .map(([name]) => lostFile(`${this.#directory}/${name}`, "missing"));
    return [...found.map(({ damage }) => damage), ...absent];
  }
}
