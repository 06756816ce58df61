import { dirname } from "node:path";
import { lchown, stat } from "node:fs/promises";
import { FreeSpaceGuard } from "@kvorum/proto/disk";
import type { Env } from "../env/env.ts";
import { NodeFileSystem } from "../env/node-file-system.ts";
import type { File, FileSystem, OpenOptions } from "../env/file-system.ts";
import { mayDeniedCallKill } from "../env/own-service.ts";
import { FIXED_OWNER_CODES } from "../env/owned-directory.ts";
import { RootFileSystem } from "../env/root-file-system.ts";
import { errorCode } from "../lib/error-code.ts";
import { DirectoryStore, type GuardOf } from "./directory-store.ts";
import type { ObjectStore } from "./object-store.ts";
import type { StoreUrl } from "./store-url.ts";

/**
 * Keeps an archive out of the space that a member on its disk needs. The log goes on for longer than snapshots. Small
 * documents are always written, because pruning and a change of the retention need them.
 */
function guardArchive(path: string, url: string): GuardOf {
  const options = {
    name: url,
    includesSelf: true,
    remedy:
      "keep fewer snapshots (backup-retention-count, kvorumctl backup prune --retention-count), or set backup-to to another disk",
  };
  // The log's files share a guard, because together they are one file that keeps growing.
  const log = new FreeSpaceGuard(path, { ...options, isTemporary: true });
  return (name) => {
    if (name.includes("/log/")) return log;
    const isSnapshot = name.includes("/snapshots/") && !name.endsWith(".json");
    return isSnapshot ? new FreeSpaceGuard(path, options) : undefined;
  };
}

/** Does no network I/O, and rejects only for a malformed setting. Credentials are resolved on first use. */
export async function openObjectStore(
  url: StoreUrl,
  env: Pick<Env, "fs" | "random" | "clock">,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<ObjectStore> {
  if (url.scheme === "file") {
    const { random, clock } = env;
    const guardOf = env.fs instanceof NodeFileSystem ? guardArchive(url.path, url.text) : undefined;
    return new DirectoryStore(
      { fs: sharedFileSystem(env.fs), random, clock },
      url.path,
      url.text,
      guardOf,
    );
  }
  const { S3Store } = await import("./s3/s3-store.ts");
  return new S3Store(url, env, environment);
}

/** An archive directory may belong to another user, so root's files get the owner of their directory. */
function sharedFileSystem(fs: FileSystem): FileSystem {
  const isRealDisk = [NodeFileSystem, RootFileSystem].some((type) => type === fs.constructor);
  return isRealDisk && fs.uid === 0 ? new SharedFileSystem() : fs;
}

async function inheritOwner(path: string): Promise<void> {
  // Hardened units deny chown as part of @privileged.
  if (mayDeniedCallKill()) return;
  const { uid, gid } = await stat(dirname(path));
  try {
    await lchown(path, uid, gid);
  } catch (error) {
    if (!FIXED_OWNER_CODES.has(errorCode(error))) throw error;
  }
}

/** Unlike `RootFileSystem`, it makes no synchronous call, which a network mount could block. */
class SharedFileSystem extends NodeFileSystem {
  override async open(path: string, options: OpenOptions = {}): Promise<File> {
    const file = await super.open(path, options);
    try {
      if (options.create !== undefined) await inheritOwner(path);
    } catch (error) {
      await file.close();
      await this.unlink(path);
      throw error;
    }
    return file;
  }

  override async mkdir(path: string, mode: number): Promise<void> {
    await super.mkdir(path, mode);
    await inheritOwner(path);
  }
}
