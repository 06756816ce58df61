/**
 * A lock between processes that the kernel releases when its holder dies. Node.js has no file locks, so the lock is
 * that of an empty LevelDB database.
 */
import { ClassicLevel } from "classic-level";
import { errorCode, toError } from "../../lib/error-code.ts";

/** Creates the directory `path` and locks it. Resolves to the unlock function, or to undefined if the lock is held. */
export async function tryLock(path: string): Promise<(() => Promise<void>) | undefined> {
  // LevelDB destroys a database only under its lock, so this leaves the files of another holder alone.
  const remove = () => ClassicLevel.destroy(path).catch(() => undefined);
  for (let isRetry = false; ; isRetry = true) {
    const db = new ClassicLevel(path);
    try {
      await db.open();
      return () => db.close().then(remove);
    } catch (error) {
      const cause = toError(toError(error).cause ?? error);
      if (errorCode(cause) === "LEVEL_LOCKED") return undefined;
      // A holder that was killed may have left half a database.
      await remove();
      if (isRetry) throw cause;
    }
  }
}
