/** A private temporary file, for input that arrives as a stream but needs random access. */
import { randomBytes } from "node:crypto";
import { type FileHandle, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FreeSpaceGuard } from "@kvorum/proto/disk";
import { isSameFile, tryStat } from "../io/file-identity.ts";
import { formatOsError } from "../io/os-error.ts";
import { removeOnExit } from "../io/remove-on-exit.ts";

export interface SpoolFile extends AsyncDisposable {
  /** Valid only in this process, and only until the file is disposed of. */
  readonly path: string;
  append(bytes: Uint8Array): Promise<void>;
}

function spoolError(error: unknown, directory: string): Error {
  const text = formatOsError("write a temporary copy in", error, directory);
  return new Error(`cannot ${text}; set TMPDIR to a directory with enough free space`);
}

/** `fallbacks` are tried when the temporary directory is not writable, as in many containers. */
export function createSpoolFile(fallbacks: readonly string[]): Promise<SpoolFile> {
  return createSpoolFileIn([tmpdir(), ...fallbacks]);
}

/** Uses the first directory that is writable. */
export async function createSpoolFileIn(directories: readonly string[]): Promise<SpoolFile> {
  const errors: unknown[] = [];
  for (const directory of directories) {
    const path = join(directory, `kvorumctl-${randomBytes(8).toString("hex")}.tmp`);
    const file = await open(path, "wx", 0o600).catch((error: unknown) => void errors.push(error));
    if (file !== undefined) return wrapSpoolFile(file, path, directory);
  }
  throw spoolError(errors[0], directories[0] ?? tmpdir());
}

async function wrapSpoolFile(
  file: FileHandle,
  path: string,
  directory: string,
): Promise<SpoolFile> {
  const cancelRemoval = removeOnExit(path);
  // Linux can reopen an unlinked file, so not even SIGKILL leaves a copy of the data behind.
  const descriptorPath = `/proc/self/fd/${file.fd}`;
  const canReopen = isSameFile(file.fd, await tryStat(descriptorPath));
  if (canReopen) {
    await rm(path);
    cancelRemoval();
  }
  const space = new FreeSpaceGuard(directory, {
    name: `a temporary copy in ${directory}`,
    remedy: "set TMPDIR to another disk",
    isTemporary: true,
  });
  return {
    path: canReopen ? descriptorPath : path,
    append: async (bytes) => {
      await space.add(bytes.length);
      await file.writeFile(bytes).catch((error: unknown) => {
        throw spoolError(error, directory);
      });
    },
    [Symbol.asyncDispose]: async () => {
      await file.close();
      await rm(path, { force: true });
      cancelRemoval();
    },
  };
}
