/** Log destinations: `stderr` (or `default`), `stdout`, the systemd journal, and files. */
import type { LogRotation } from "../../config/log-rotation.ts";
import type { LogFormat } from "../../base/env/env.ts";
import { openJournal } from "../../base/env/journal.ts";
import type { WriteLog } from "../../base/env/json-log.ts";
import { createNodeEnv, writeLine } from "../../base/env/node-env.ts";
import { LogFile } from "./log-file.ts";

const DISCARD = "/dev/null";
const STDOUT = 1;
const STDERR = 2;

export interface LogOutputOptions {
  readonly outputs: readonly string[];
  readonly rotation: LogRotation | undefined;
  readonly format: LogFormat;
}

/**
 * Returns a function that writes each line to every output. Duplicate outputs are ignored. Throws if a file
 * or the journal cannot be opened.
 */
export function openLogOutput({ format, outputs, rotation }: LogOutputOptions): WriteLog {
  const { clock, log } = createNodeEnv({ logLevel: "warn", logFormat: format });
  const env = { clock, errorLog: log };
  const open = (output: string): WriteLog => {
    if (output === "stderr") return (line) => writeLine(STDERR, line);
    if (output === "stdout") return (line) => writeLine(STDOUT, line);
    if (output === "systemd/journal") return openJournal((line) => writeLine(STDERR, line));
    const file = new LogFile({ path: output, rotation }, env);
    return (line) => file.write(line);
  };
  const names = new Set(outputs.map((name) => (name === "default" ? "stderr" : name)));
  // As in etcd, /dev/null disables all outputs, including any listed with it.
  const writers = names.has(DISCARD) ? [] : [...names].map(open);
  return (line, level) => {
    for (const write of writers) write(line, level);
  };
}
