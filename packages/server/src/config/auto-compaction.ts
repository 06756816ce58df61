/** Automatic compaction: what `--auto-compaction-mode` and `--auto-compaction-retention` say together. */
import { parseDurationMs } from "@kvorum/proto";

export type AutoCompaction =
  | { readonly mode: "off" }
  | { readonly mode: "periodic"; readonly periodMs: number }
  | { readonly mode: "revision"; readonly revisions: number };

export interface CompactionTexts {
  readonly mode: string;
  readonly retention: string;
}

const HOUR_MS = 3_600_000;

/**
 * Reads both as etcd does: a plain number is one of hours, or of revisions, and nothing is off. Undefined if they do not
 * fit. That includes a negative time, with which etcd would loop, and a time in the mode `revision`, which it would take
 * for a number of revisions.
 */
export function parseCompaction({ mode, retention }: CompactionTexts): AutoCompaction | undefined {
  const count = /^(?:\+?\d+)?$/.test(retention) ? Number(retention) : undefined;
  if (mode === "revision") {
    if (count === undefined) return undefined;
    return count === 0 ? { mode: "off" } : { mode, revisions: count };
  }
  const periodMs = count === undefined ? parseDurationMs(retention) : count * HOUR_MS;
  if (mode !== "periodic" || periodMs === undefined || periodMs < 0) return undefined;
  return periodMs === 0 ? { mode: "off" } : { mode, periodMs };
}
