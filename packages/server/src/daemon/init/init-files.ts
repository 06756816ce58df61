/** Creates the files and directories of `kvorum init`. */
import { chmod, rmdir } from "node:fs/promises";
import { dirname } from "node:path";
import { pemToUtf8 } from "@kvorum/proto/text";
import { readFile, tryStat, writeFully, CREATE_NEW, withFile } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import { ValueError } from "../../base/lib/value-error.ts";

const FREE_MIB_MIN = 16;

/** Returns undefined if the file does not exist. */
export async function readText(fs: FileSystem, path: string): Promise<string | undefined> {
  const stat = await tryStat(fs, path);
  if (stat === undefined) return undefined;
  if (stat.kind !== "file") throw new ValueError(`${path} is not a regular file`);
  return pemToUtf8(await readFile(fs, path)).toString();
}

/** Replaces a file atomically. It gets this mode regardless of the umask. A failure leaves no temporary file. */
export async function writeText(
  fs: FileSystem,
  path: string,
  text: string,
  mode = 0o600,
): Promise<void> {
  const temporary = `${path}.tmp`;
  await fs.remove(temporary);
  try {
    await withFile(fs, temporary, CREATE_NEW, async (file) => {
      await writeFully(file, Buffer.from(text), 0);
      await chmod(temporary, mode);
      await file.sync();
    });
    await fs.rename(temporary, path);
  } catch (error) {
    await fs.remove(temporary);
    throw error;
  }
  await fs.syncDirectory(dirname(path));
}

/** Returns an empty list if the directory does not exist. */
export async function listDirectory(fs: FileSystem, path: string): Promise<string[]> {
  return (await tryStat(fs, path)) === undefined ? [] : fs.readdir(path);
}

/** A member waits indefinitely on a full disk, so init must not start it there. Rejects with `ValueError`. */
export async function checkFreeSpace(fs: FileSystem, path: string): Promise<void> {
  if ((await tryStat(fs, path)) === undefined) return checkFreeSpace(fs, dirname(path));
  const space = await fs.space?.(path).catch(() => undefined);
  if (space === undefined || space.totalBytes === 0) return;
  if (space.freeBytes >= FREE_MIB_MIN * 1024 ** 2) return;
  throw new ValueError(
    `${path} has less than ${FREE_MIB_MIN} MiB free: free up space, or choose another directory`,
  );
}

/** Tracks the directories that it creates, so that a failed run can remove them. */
export class NewDirectories {
  readonly #fs: FileSystem;
  readonly #created: string[] = [];

  constructor(fs: FileSystem) {
    this.#fs = fs;
  }

  /** Creates a directory and its parents with this mode, regardless of the umask. */
  async create(path: string, mode = 0o700): Promise<void> {
    const isMissing = (await tryStat(this.#fs, path)) === undefined;
    if (isMissing && dirname(path) !== path) await this.create(dirname(path), mode);
    if (!(await createPrivateDirectory(this.#fs, path))) return;
    this.#created.unshift(path);
    await chmod(path, mode);
  }

  /** Keeps the directories that are not empty. */
  async remove(): Promise<void> {
    for (const path of this.#created) await rmdir(path).catch(() => undefined);
  }
}
