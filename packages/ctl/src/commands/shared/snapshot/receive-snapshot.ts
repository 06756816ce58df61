/** Streams the responses of one Snapshot call, and fails if the member stalls. */
import type { SnapshotResponse } from "@kvorum/proto";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import type { SnapshotSource } from "./examine-member.ts";
import { SourceError } from "./source-error.ts";

export interface ReceiveOptions {
  readonly signal: AbortSignal;
  /** Zero sets no limit. */
  readonly timeoutMs: number;
  readonly stallMs: number;
  /** True if a proxy chooses a member for each call, so that only the client can repeat one that went to a silent member. */
  readonly isBalanced: boolean;
  readonly onSkipped: ((names: string) => void) | undefined;
}

/** A member may read its whole store before the first chunk, and is assumed to do so at least this fast. */
const SCAN_BYTES_PER_MS = 10_000;

/** Only the time spent waiting for the member counts as a stall, not that spent on a slow destination. */
export async function* receiveSnapshot(
  { client, endpoint, failsOver, status }: SnapshotSource,
  { signal, timeoutMs, stallMs, isBalanced, onSkipped }: ReceiveOptions,
): AsyncGenerator<SnapshotResponse, void, void> {
  const stalled = new AbortController();
  const startTimer = (ms: number): NodeJS.Timeout => setTimeout(() => stalled.abort(ms), ms);
  let timer = startTimer(stallMs + status.storeBytes / SCAN_BYTES_PER_MS);
  try {
    for await (const part of client.maintenance.snapshot(
      failsOver && isBalanced ? undefined : endpoint,
      {
        timeoutMs,
        signal: AbortSignal.any([signal, stalled.signal]),
        onSkipped,
        defersBackupRecord: true,
      },
    )) {
      clearTimeout(timer);
      yield part;
      timer = startTimer(stallMs);
    }
  } catch (error) {
    if (!stalled.signal.aborted) throw error;
    const seconds = Math.round(Number(stalled.signal.reason) / 1000);
    throw new SourceError(
      `the member sent no data for ${seconds}s; check it with ${kvorumctl("doctor")}, or wait longer with --command-timeout`,
    );
  } finally {
    clearTimeout(timer);
  }
}
