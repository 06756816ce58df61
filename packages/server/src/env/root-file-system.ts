/**
 * The real file system as used by root on the data directory of a member that runs as another user. Every
 * file it creates gets the owner of its parent directory, so that the member can still use it.
 */
import { readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorCode } from "../lib/error-code.ts";
import {
  type File,
  type FileStat,
  LINK_UNSUPPORTED_CODES,
  type OpenOptions,
} from "./file-system.ts";
import { NodeFileSystem } from "./node-file-system.ts";
import { setOwner } from "./set-owner.ts";

async function inheritOwner(path: string): Promise<void> {
  const { uid, gid } = await stat(dirname(path));
  await setOwner(path, uid, gid);
}

export class RootFileSystem extends NodeFileSystem {
  /** Root can access every file, so every file is reported as owned by root. */
  override async stat(path: string): Promise<FileStat> {
    return { ...(await super.stat(path)), uid: this.uid };
  }

  override async open(path: string, options: OpenOptions = {}): Promise<File> {
    const file = await super.open(path, options);
    if (options.create !== undefined) await inheritOwner(path);
    return file;
  }

  override async mkdir(path: string, mode: number): Promise<void> {
    await super.mkdir(path, mode);
    await inheritOwner(path);
  }

  async matchOwner(directory: string, referencePath: string = directory): Promise<void> {
    const { uid, gid } = await stat(referencePath);
    const names = await readdir(directory);
    for (const path of [directory, ...names.map((name) => join(directory, name))]) {
      await setOwner(path, uid, gid);
    }
  }

  /**
   * Turns "hard links are not supported" into a fatal error. Otherwise the storage engine would fall back to opening
   * the member's store in place, and leave root-owned files there.
   */
  override async link(from: string, to: string): Promise<void> {
    try {
      await super.link(from, to);
    } catch (error) {
      if (!LINK_UNSUPPORTED_CODES.has(errorCode(error))) throw error;
      const { uid } = await super.stat(from);
      // A store owned by root needs no change of owner. On Windows, every file has uid 0.
      if (uid === this.uid) throw error;
      throw new Error(
        `this file system does not support hard links: run the command as user ${uid}, not as root`,
        { cause: error },
      );
    }
  }
}
