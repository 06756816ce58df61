/** Writes files that belong together, such as a certificate and its key. */
import { chmod, chown, mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { AtomicFile } from "./atomic-file.ts";
import { tryStat } from "./file-identity.ts";
import { withOsError } from "./os-error.ts";

export interface FileToWrite {
  readonly path: string;
  readonly content: string;
  readonly mode: number;
  /** A file whose owner and mode take precedence if it exists, so that its current readers keep their access. */
  readonly inheritFrom?: string;
}

const DIRECTORY_MODE = 0o700;
const PERMISSION_BITS = 0o777;

const isDirectory = async (path: string) => (await tryStat(path))?.isDirectory() === true;

async function setAccess(path: string, { mode, inheritFrom }: FileToWrite): Promise<void> {
  const model = inheritFrom === undefined ? undefined : await tryStat(inheritFrom);
  if (model === undefined) return chmod(path, mode);
  const own = await tryStat(path);
  if (own?.uid !== model.uid || own.gid !== model.gid) {
    await chown(path, Number(model.uid), Number(model.gid));
  }
  return chmod(path, Number(model.mode) & PERMISSION_BITS);
}

/** Node's recursive `mkdir` never returns if a file system rejects new entries with ENOENT, as /proc does. */
async function createDirectory(path: string): Promise<void> {
  if (await isDirectory(path)) return;
  if (dirname(path) !== path) await createDirectory(dirname(path));
  await mkdir(path, { mode: DIRECTORY_MODE }).catch(async (error: unknown) => {
    // Another process may have created it in the meantime.
    if (!(await isDirectory(path))) throw error;
  });
}

/** Replaces each file atomically, and none until the content of all of them has been written. Creates missing directories. */
export async function writeFiles(files: readonly FileToWrite[]): Promise<void> {
  const staged: AtomicFile[] = [];
  try {
    for (const file of files) {
      const directory = dirname(file.path);
      await withOsError("mkdir", directory, () => createDirectory(directory));
      const atomic = await AtomicFile.create(file.path);
      staged.push(atomic);
      await atomic.append(file.content);
      await withOsError("chmod", file.path, () => setAccess(atomic.partPath, file));
    }
    for (const atomic of staged) await atomic.commit();
  } finally {
    for (const atomic of staged) await atomic.close();
  }
}
