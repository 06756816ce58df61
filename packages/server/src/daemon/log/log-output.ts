/** Log destinations: `stderr` (or `default`), `stdout`, and files. */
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
 * Returns a function that writes each line to every output. Duplicate outputs are ignored. Throws the system
 * error if a file cannot be opened.
 */
export function openLogOutput({ format, outputs, rotation }: LogOutputOptions): Write {
  const { clock, log } = createNodeEnv({ logLevel: "warn", logFormat: format });
  const env = { clock, errorLog: log };
  const open = (output: string): Write => {
    if (output === "stderr") return (line) => writeLine(STDERR, line);
    if (output === "stdout") return (line) => writeLine(STDOUT, line);
    const file = new LogFile({ path: output, rotation }, env);
    return (line) => file.write(line);
  };
  const names = new Set(outputs.map((name) => (name === "default" ? "stderr" : name)));
  // As in etcd, /dev/null disables all outputs, including any listed with it.
  const writers = names.has(DISCARD) ? [] : [...names].map(open);
  return (line) => {
    for (const write of writers) write(line);
  };
}
