/**
 * Progress of a long command on stderr: a spinner with bytes and rate on a terminal, etcdctl's log lines
 * elsewhere.
 */
import { humanizeBytes } from "../go/humanize.ts";
import { escapeCell } from "./escape.ts";
import type { Host } from "./host.ts";
import { logLine } from "./log.ts";

export interface Progress {
  log(message: string, fields: Readonly<Record<string, string>>): void;
  /** `done` and `total` are bytes. */
  advance(done: number, total: number): void;
  /** Removes the spinner. */
  end(): void;
}

/** Shows the state of a long command on a terminal, and nothing elsewhere. */
export interface Spinner {
  show(text: string): void;
  /** Removes the spinner. */
  end(): void;
}

const MIN_SECONDS = 0.001;

function logProgress(host: Host): Progress {
  return {
    log: (message, fields) => logLine(host, "info", message, fields),
    advance: () => undefined,
    end: () => undefined,
  };
}

/** Loads ora only when a person can see the spinner. */
export async function openSpinner(host: Host, title: string): Promise<Spinner> {
  if (!host.stderrHasAudience) return { show: () => undefined, end: () => undefined };
  const { default: ora } = await import("ora");
  const spinner = ora({
    text: escapeCell(title),
    stream: process.stderr,
    discardStdin: false,
  }).start();
  return {
    show: (text) => void (spinner.text = escapeCell(`${title}: ${text}`)),
    end: () => void spinner.stop(),
  };
}

/** Loads ora only when a person can see the spinner. */
export async function openProgress(host: Host, title: string): Promise<Progress> {
  if (!host.stderrHasAudience) return logProgress(host);
  const { default: ora } = await import("ora");
  const spinner = ora({
    text: escapeCell(title),
    stream: process.stderr,
    discardStdin: false,
  }).start();
  const start = performance.now();
  return {
    log: () => undefined,
    advance: (done, total) => {
      const seconds = Math.max((performance.now() - start) / 1000, MIN_SECONDS);
      const rate = humanizeBytes(Math.round(done / seconds));
      spinner.text = `${escapeCell(title)}: ${humanizeBytes(done)} of ${humanizeBytes(total)}, ${rate}/s`;
    },
    end: () => void spinner.stop(),
  };
}
