/** Where log lines go: `default` and `stderr` are standard error, `stdout`, or files. */
import type { LogRotation } from "../../config/log-rotation.ts";
import type { LogFormat } from "../../env/env.ts";
import { createNodeEnv, writeLine } from "../../env/node-env.ts";
import { LogFile } from "./log-file.ts";

const DISCARD = "/dev/null";
const STDOUT = 1;
const STDERR = 2;

export interface LogOutputOptions {
  readonly outputs: readonly string[];
  readonly rotation: LogRotation | undefined;
  readonly format: LogFormat;
}

type Write = (line: string) => void;

/**
 * Writes each line to every output, only once if an output is named twice. Throws the system's error
 * when a file cannot be opened.
 */
export function openLogOutput({ format, outputs, rotation }: LogOutputOptions): Write {
  const { clock, log } = createNodeEnv({ logLevel: "warn", logFormat: format });
  const world = { clock, trouble: log };
  const open = (output: string): Write => {
    if (output === "stderr") return (line) => writeLine(STDERR, line);
    if (output === "stdout") return (line) => writeLine(STDOUT, line);
    const file = new LogFile({ path: output, rotation }, world);
    return (line) => file.write(line);
  };
  const names = new Set(outputs.map((name) => (name === "default" ? "stderr" : name)));
  // As in etcd, /dev/null turns off all outputs, including those named beside it.
  const writers = names.has(DISCARD) ? [] : [...names].map(open);
  return (line) => {
    for (const write of writers) write(line);
  };
}
