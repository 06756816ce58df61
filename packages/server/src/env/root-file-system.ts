/**
 * The real disk for root, who works in the data directories of members that run as other users. Whatever it creates
 * belongs to the owner of the folder around it, so that the member can go on there.
 */
import { lchown, readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorCode } from "../lib/error-code.ts";
import { type File, type FileStat, noLinkCodes, type OpenOptions } from "./file-system.ts";
import { NodeFileSystem } from "./node-file-system.ts";

async function giveToOwner(path: string): Promise<void> {
  const { uid, gid } = await stat(dirname(path));
  await lchown(path, uid, gid);
}

export class RootFileSystem extends NodeFileSystem {
  /** Root may use every file, as if it were its own. */
  override async stat(path: string): Promise<FileStat> {
    return { ...(await super.stat(path)), uid: this.uid };
  }

  override async open(path: string, options: OpenOptions = {}): Promise<File> {
    const file = await super.open(path, options);
    if (options.create !== undefined) await giveToOwner(path);
    return file;
  }

  override async mkdir(path: string, mode: number): Promise<void> {
    await super.mkdir(path, mode);
    await giveToOwner(path);
  }

  async handOver(directory: string, like: string = directory): Promise<void> {
    const { uid, gid } = await stat(like);
    const names = await readdir(directory);
    for (const path of [directory, ...names.map((name) => join(directory, name))]) {
      await lchown(path, uid, gid);
    }
  }

  /** Without links, the storage engine would work in the member's own store, and leave files of root there. */
  override async link(from: string, to: string): Promise<void> {
    try {
      await super.link(from, to);
    } catch (error) {
      if (!noLinkCodes.has(errorCode(error))) throw error;
      const { uid } = await super.stat(from);
      // Root's own store needs no other owner. On Windows, every file has user 0.
      if (uid === this.uid) throw error;
      throw new Error(`this disk has no hard links: run the command as user ${uid}, not as root`, {
        cause: error,
      });
    }
  }
}
