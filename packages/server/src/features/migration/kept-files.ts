/** etcd's database and log, which a conversion keeps beside Kvorum's. They hold every value of that time. */
import { tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { GUARD, KEPT } from "./adopt/layout.ts";

export class KeptFiles {
  /** The directories that existed at the latest `refresh`. */
  paths: readonly string[] | undefined;
  readonly #candidates: readonly string[];
  readonly #fs: FileSystem;

  constructor(fs: FileSystem, dataDir: string, walDir: string) {
    this.#fs = fs;
    this.#candidates = [`${dataDir}/member/${KEPT}`, `${walDir}/${KEPT}`];
  }

  /** An operator may have deleted the directories. */
  async refresh(): Promise<readonly string[]> {
    const found: string[] = [];
    for (const path of this.#candidates) if (await this.#isKept(path)) found.push(path);
    this.paths = found;
    return found;
  }

  /** Resolves to the removed directories. The guard that keeps etcd from starting stays in the WAL directory. */
  async remove(): Promise<readonly string[]> {
    const paths = await this.refresh();
    for (const path of paths) {
      // The directory's own guard identifies it, so it is deleted last, in case the removal is interrupted.
      for (const name of await this.#fs.readdir(path)) {
        const isEtcds = name === "snap" || name.endsWith(".wal");
        if (isEtcds && name !== GUARD) await this.#fs.remove(`${path}/${name}`);
      }
      await this.#fs.syncDirectory(path);
      await this.#fs.remove(`${path}/${GUARD}`);
      if ((await this.#fs.readdir(path)).length === 0) await this.#fs.remove(path);
      await this.#fs.syncDirectory(path.slice(0, -KEPT.length - 1));
    }
    this.paths = [];
    return paths;
  }

  /** A WAL directory at the root of a volume may contain another program's directory of this name. */
  async #isKept(path: string): Promise<boolean> {
    if ((await tryStat(this.#fs, path))?.kind !== "directory") return false;
    return (await this.#fs.readdir(path)).includes(path === this.#candidates[0] ? "snap" : GUARD);
  }
}
