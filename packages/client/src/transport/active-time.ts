/** Callers read the clock at least this often while they measure a wait. */
export const ACTIVE_TICK_MS = 250;
const STEP_MS_MAX = 1.2 * ACTIVE_TICK_MS;

let readAt = 0;
let activeMs = 0;

/**
 * Reads a clock on which a stall of the event loop counts as one tick. A response may be waiting in the socket during a
 * stall, so only this clock can show that a member is slow. Leases and timeouts expire in real time.
 */
export function activeNow(): number {
  const now = performance.now();
  activeMs += Math.min(now - readAt, STEP_MS_MAX);
  readAt = now;
  return activeMs;
}
