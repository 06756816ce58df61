/** Keeps the stores and downloads of offline operations out of the disk space that a running member needs. */
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import type { StorageEngine } from "@kvorum/proto";
import { FreeSpaceGuard } from "@kvorum/proto/disk";
import type { Env } from "../../base/env/env.ts";
import type { File } from "../../base/env/file-system.ts";
import type { RestoreDeps } from "../../member/snapshot-restore/restore.ts";
import { createEngines, tryLock } from "../../store/storage/engines.ts";

/** Matches a store under construction up to the data directory that it belongs to. */
const DATA_DIRECTORY = /^(.*?)[/\\](?:restore|init)\.tmp(?:[/\\]|$)/;

function createGuard(directory: string): FreeSpaceGuard {
  const dataDir = DATA_DIRECTORY.exec(directory)?.[1];
  const isInTmpdir = dirname(dataDir ?? directory).startsWith(tmpdir());
  return new FreeSpaceGuard(directory, {
    isTemporary: true,
    name: dataDir ?? `temporary files in ${isInTmpdir ? tmpdir() : directory}`,
    remedy: dataDir === undefined ? "set TMPDIR to another disk" : "restore to another disk",
  });
}

/** Returns a view of `target` with other methods. The rest still run on `target`, which may have private fields. */
function wrap<T extends object>(target: T, methods: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      if (Object.hasOwn(methods, name)) return methods[name as keyof T];
      const value: unknown = Reflect.get(target, name);
      return typeof value === "function" && name !== "constructor" ? value.bind(target) : value;
    },
  });
}

function guardFile(file: File, guard: FreeSpaceGuard): File {
  return wrap(file, {
    write: (data, position) => guard.add(data.length).then(() => file.write(data, position)),
    async writev(parts, position) {
      await guard.add(parts.reduce((sum, part) => sum + part.length, 0));
      return file.writev(parts, position);
    },
  });
}

/** Creates an environment and engines whose writes are guarded. A member must not use them. */
export function guardFreeSpace(unguarded: Env, engineName?: StorageEngine): RestoreDeps {
  const guards = new Map<string, FreeSpaceGuard>();
  const guardOf = (directory: string): FreeSpaceGuard =>
    guards.getOrInsertComputed(directory, createGuard);
  const fs = wrap(unguarded.fs, {
    async open(path, options) {
      const file = await unguarded.fs.open(path, options);
      return options?.access === "read-write" ? guardFile(file, guardOf(dirname(path))) : file;
    },
  });
  const env = { ...unguarded, fs };
  const engines = createEngines(env, engineName);
  // An engine's native code bypasses the file system.
  const open: typeof engines.open = async (directory) => {
    const engine = await engines.open(directory);
    return wrap(engine, {
      async write(batch) {
        let bytes = 0;
        for (let pos = 0; pos < batch.size; pos++) bytes += batch.valueAt(pos)?.length ?? 0;
        await guardOf(directory).add(bytes);
        return engine.write(batch);
      },
    });
  };
  return { env, engines: { ...engines, open }, tryLock };
}
