/** Connects the offline operations to the real file system, storage engines and object stores. */
import type { StorageEngine } from "@kvorum/proto";
import type { ArchiveOptions } from "../../features/backup/restore/api.ts";
import type { ArchiveReader } from "../../features/backup/restore/archive-reader.ts";
import type { Env, LogLevel } from "../../base/env/env.ts";
import { createNodeEnv } from "../../base/env/node-env.ts";
import { RootFileSystem } from "../../base/env/root-file-system.ts";
import type { RestoreDeps } from "../../member/snapshot-restore/restore.ts";
import { toDecryptor } from "./age.ts";

const ROOT = 0;

/** Files written as root get the owner of their directory, so that the member can still use them. */
function createEnv(logLevel: LogLevel): Env {
  const env = createNodeEnv({ logLevel });
  return env.fs.uid === ROOT ? { ...env, fs: new RootFileSystem() } : env;
}

export async function createDeps(logLevel: LogLevel): Promise<RestoreDeps> {
  const { createEngines, tryLock } = await import("../../store/storage/engines.ts");
  const env = createEnv(logLevel);
  return { env, engines: createEngines(env), tryLock };
}

/** For operations that write a copy of the data. */
export async function createGuardedDeps(
  logLevel: LogLevel,
  engine?: StorageEngine,
): Promise<RestoreDeps> {
  const { guardFreeSpace } = await import("./guard-free-space.ts");
  return guardFreeSpace(createEnv(logLevel), engine);
}

/** Opens a backup archive at a `file://` or `s3://` URL. Rejects if the URL or the identities are malformed. */
export async function openArchiveReader(
  url: string,
  options: ArchiveOptions,
): Promise<ArchiveReader> {
  const { parseStoreUrl } = await import("../../base/object-store/store-url.ts");
  const { openObjectStore } = await import("../../base/object-store/open-store.ts");
  const reader = await import("../../features/backup/restore/archive-reader.ts");
  const { identities, environment } = options;
  const decryptor = await toDecryptor(identities);
  const deps = await createGuardedDeps("warn", options.storageEngine);
  const store = await openObjectStore(parseStoreUrl(url), deps.env, environment);
  return new reader.ArchiveReader({ deps, store, decryptor });
}
