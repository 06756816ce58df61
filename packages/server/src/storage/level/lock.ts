/**
 * An inter-process lock that the kernel releases when its holder exits. Node.js has no file locks, so this
 * uses the lock of an empty LevelDB database.
 */
import { ClassicLevel } from "classic-level";
import { errorCode, toError } from "../../lib/error-code.ts";

/** Creates the directory `path` and locks it. Resolves to the unlock function, or to undefined if the lock is held. */
export async function tryLock(path: string): Promise<(() => Promise<void>) | undefined> {
  // LevelDB destroys a database only while holding its lock, so this cannot remove another holder's files.
  const remove = () => ClassicLevel.destroy(path).catch(() => undefined);
  for (let isRetry = false; ; isRetry = true) {
    const db = new ClassicLevel(path);
    try {
      await db.open();
      return () => db.close().then(remove);
    } catch (error) {
      const cause = toError(toError(error).cause ?? error);
      if (errorCode(cause) === "LEVEL_LOCKED") return undefined;
      // A holder that was killed may have left a partial database.
      await remove();
      if (isRetry) throw cause;
    }
  }
}
