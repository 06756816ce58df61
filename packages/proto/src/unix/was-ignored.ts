/**
 * Finds the signals that were ignored when this process started. Node.js resets them before it runs any script, so the
 * shell launchers pass the mask in a variable. Without one, only `nohup` and an ignored SIGHUP leave evidence.
 */
import { constants } from "node:os";
import { readProc } from "./read-proc.ts";

const VARIABLE = "KVORUM_IGNORED_SIGNALS";
const SIGHUP_MASK = 1n;

let ignored = 0n;

function parseMask(hex: string | undefined): bigint | undefined {
  return /^[\da-f]+$/.test(hex ?? "") ? BigInt(`0x${hex}`) : undefined;
}

function isUnderNohup(): boolean {
  // Most shells set `_` to the program that they start. A value that the parent has inherited proves nothing.
  const program = process.env["_"] ?? "";
  if (/(?:^|\/)nohup$/.test(program)) {
    if (!readProc(process.ppid, "environ").split("\0").includes(`_=${program}`)) return true;
  }
  // GNU nohup replaces a terminal on stdin with a descriptor that is open only for writing.
  if (/^flags:\s+\d*1$/m.test(readProc("self", "fdinfo/0"))) return true;
  const parent = parseMask(/^SigIgn:\s+(\w+)/m.exec(readProc(process.ppid, "status"))?.[1]);
  return ((parent ?? 0n) & SIGHUP_MASK) !== 0n;
}

/** Must run at startup, while the parent is alive. Removes the variable, so that no child process inherits it. */
export function recordIgnoredSignals(): void {
  ignored = parseMask(process.env[VARIABLE]) ?? (isUnderNohup() ? SIGHUP_MASK : 0n);
  delete process.env[VARIABLE];
}

export function wasIgnored(signal: NodeJS.Signals): boolean {
  return ignored !== 0n && ((ignored >> BigInt(constants.signals[signal] - 1)) & 1n) === 1n;
}
