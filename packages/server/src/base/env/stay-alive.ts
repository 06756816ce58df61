const IDLE_INTERVAL_MS = 2 ** 30;

/**
 * Keeps the process alive until `work` settles. `Clock` timers do not, so a process that waits on one before
 * it starts serving would otherwise exit silently.
 */
export async function stayAlive<T>(work: Promise<T>): Promise<T> {
  using _timer = setInterval(() => undefined, IDLE_INTERVAL_MS);
  return await work;
}
