/**
 * Reports the progress of a long-running command on stderr: a spinner with bytes and rate on a terminal, and
 * etcdctl's log lines otherwise.
 */
import type { Ora } from "ora";
import { humanizeBytes } from "../go/humanize.ts";
import { escapeCell } from "./escape.ts";
import type { Io } from "./io.ts";
import { logLine, logWarning } from "./log.ts";

export interface Progress extends Disposable {
  log(message: string, fields: Readonly<Record<string, string>>): void;
  warn(message: string): void;
  /** `done` and `total` are bytes. */
  advance(done: number, total: number): void;
}

/** Shows the status of a long-running command. Does nothing if stderr is not a terminal. */
export interface Spinner extends Disposable {
  show(text: string): void;
}

const MIN_SECONDS = 0.001;

type ProgressIo = Pick<Io, "stderrIsTTY" | "isQuiet">;

const showsProgress = (io: ProgressIo): boolean => io.stderrIsTTY && io.isQuiet !== true;

function createLogProgress(io: Io): Progress {
  return {
    log: (message, fields) => logLine(io, "info", message, fields),
    warn: (message) => logWarning(io, message),
    advance: () => undefined,
    [Symbol.dispose]: () => undefined,
  };
}

async function startSpinner(title: string): Promise<Ora> {
  const { default: ora } = await import("ora");
  return ora({ text: escapeCell(title), stream: process.stderr, discardStdin: false }).start();
}

/** Loads ora only if stderr is a terminal. */
export async function openSpinner(io: ProgressIo, title: string): Promise<Spinner> {
  if (!showsProgress(io)) return { show: () => undefined, [Symbol.dispose]: () => undefined };
  const spinner = await startSpinner(title);
  return {
    show: (text) => void (spinner.text = escapeCell(`${title}: ${text}`)),
    [Symbol.dispose]: () => void spinner.stop(),
  };
}

/** Loads ora only if stderr is a terminal. */
export async function openProgress(io: Io, title: string): Promise<Progress> {
  if (!showsProgress(io)) return createLogProgress(io);
  const spinner = await startSpinner(title);
  const start = performance.now();
  return {
    log: () => undefined,
    warn: (message) => {
      spinner.clear();
      logWarning(io, message);
    },
    advance: (done, total) => {
      const seconds = Math.max((performance.now() - start) / 1000, MIN_SECONDS);
      const rate = humanizeBytes(Math.round(done / seconds));
      spinner.text = `${escapeCell(title)}: ${humanizeBytes(done)} of ${humanizeBytes(total)}, ${rate}/s`;
    },
    [Symbol.dispose]: () => void spinner.stop(),
  };
}

export interface ProgressBar {
  /** `total` is undefined if not yet known. */
  readonly advance: (done: number, total?: number) => void;
}

const BAR_CELLS = 20;
/** Operations that finish within this time show no bar. */
const BAR_DELAY_MS = 300;

function formatBar(done: number, total: number | undefined, format: (n: number) => string): string {
  if (total === undefined || total === 0) return format(done);
  const cells = Math.min(BAR_CELLS, Math.floor((BAR_CELLS * done) / total));
  return `[${"#".repeat(cells).padEnd(BAR_CELLS, "-")}] ${format(done)} of ${format(total)}`;
}

/** Shows a bar on a terminal while `work` runs. `work` must print nothing. */
export async function withProgressBar<T>(
  io: ProgressIo,
  { title, unit }: { readonly title: string; readonly unit: "keys" | "bytes" },
  work: (bar: ProgressBar) => Promise<T>,
): Promise<T> {
  if (!showsProgress(io)) return work({ advance: () => undefined });
  const format = unit === "bytes" ? humanizeBytes : String;
  const start = performance.now();
  let spinner: Promise<Spinner> | undefined;
  const advance = (done: number, total?: number): void => {
    if (performance.now() - start < BAR_DELAY_MS) return;
    const text = `${formatBar(done, total, format)}${unit === "keys" ? " keys" : ""}`;
    spinner ??= openSpinner(io, title);
    void spinner.then((opened) => opened.show(text));
  };
  try {
    return await work({ advance });
  } finally {
    (await spinner)?.[Symbol.dispose]();
  }
}
