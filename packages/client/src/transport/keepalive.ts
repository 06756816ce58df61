import { TIMER_MS_MAX } from "./call-scope.ts";
import type { Dialed } from "./dialer.ts";
import type { TransportOptions } from "./options.ts";

const INTERVAL_MS_MIN = 10_000;
const INTERVAL_MS = 30_000;
const TIMEOUT_MS = 10_000;

/** Returns 0 if pings are disabled. */
export function getPingIntervalMs({ keepaliveTimeMs = INTERVAL_MS }: TransportOptions): number {
  return keepaliveTimeMs > 0 ? Math.max(keepaliveTimeMs, INTERVAL_MS_MIN) : 0;
}

/**
 * Pings while there are calls, and drops a connection that stays silent. As in grpc-go, any data counts as a response,
 * because the acknowledgment may be queued behind a snapshot. Returns a function that stops the pings.
 */
export function startKeepalive(
  { session, socket }: Dialed,
  options: TransportOptions,
  hasCalls: () => boolean,
): () => void {
  const intervalMs = getPingIntervalMs(options);
  let isStopped = intervalMs === 0;
  let timer: NodeJS.Timeout | undefined;
  const schedule = (action: () => void, delayMs: number): void => {
    clearTimeout(timer);
    if (!isStopped) timer = setTimeout(action, Math.min(delayMs, TIMER_MS_MAX)).unref();
  };
  const wait = (): void => schedule(ping, intervalMs);
  const ping = (): void => {
    if (!hasCalls()) return wait();
    const { bytesRead } = socket;
    const check = (): void => (socket.bytesRead > bytesRead ? wait() : session.drop());
    schedule(check, options.keepaliveTimeoutMs ?? TIMEOUT_MS);
    session.ping(wait);
  };
  wait();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
