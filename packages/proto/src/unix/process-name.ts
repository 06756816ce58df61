/** The name and the command line that `ps`, `pgrep` and `pidof` see, which would otherwise be those of Node.js. */
import { closeSync, openSync, readSync, writeFileSync, writeSync } from "node:fs";
import { basename } from "node:path";
import { attempt } from "../attempt.ts";
import { redactArguments } from "../text/redact.ts";
import { readProc } from "./read-proc.ts";

const VARIABLE = "KVORUM_STARTED_AS";
/** The index of `arg_start` among the fields of /proc/self/stat that follow the name. */
const ARG_START_FIELD = 45;

let path: string | undefined;
let original: string | undefined;

const readOriginal = (): string => (original ??= readProc("self", "cmdline"));

/** Returns the path under which the program was started. Removes the variable in which a shell launcher passes it. */
export function startedAs(): string {
  path ??= process.env[VARIABLE] || (process.argv[1] ?? process.argv0).replace(/\.js$/, "");
  delete process.env[VARIABLE];
  return path;
}

/** Returns the bytes of the program's arguments. Node.js decodes them as UTF-8, which loses invalid bytes. */
export function readArguments(): Buffer[] {
  const words = readOriginal().split("\0").slice(0, -1);
  return process.argv.slice(2).map((argument, index, args) => {
    const bytes = Buffer.from(words.at(index - args.length) ?? "", "latin1");
    // The command line is missing without /proc, and `node --title` overwrites it.
    return bytes.toString() === argument ? bytes : Buffer.from(argument);
  });
}

/**
 * Overwrites the arguments in this process's memory, of which Node.js has its own copy. `process.title` would join them
 * into one, and `pidof etcd` would then match any command line that ends in `/etcd`. Returns false on failure.
 */
function overwriteArguments(words: readonly Buffer[]): boolean {
  const { length } = readOriginal();
  const line = Buffer.concat(words.flatMap((word) => [word, Buffer.of(0)]));
  const start = Number(readProc("self", "stat").split(") ").at(-1)!.split(" ")[ARG_START_FIELD]);
  if (line.length > length || !(start > 0)) return false;
  let fd: number | undefined;
  try {
    fd = openSync("/proc/self/mem", "r+");
    const memory = Buffer.alloc(length);
    readSync(fd, memory, 0, length, start);
    // An emulator may report an address that is not this program's.
    if (memory.toString("latin1") !== readOriginal()) return false;
    line.copy(memory.fill(0));
    return writeSync(fd, memory, 0, length, start) === length;
  } catch {
    return false;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/**
 * Shows the process as `startedAs()`, and removes secrets from the arguments that `ps` shows to all users. `hide` removes
 * those that only the program's grammar reveals. Call it once. `process.argv` does not change.
 */
export function nameProcess(hide = (args: string[]): string[] => args): void {
  const given = readArguments().map((argument) => argument.toString("latin1"));
  const args = redactArguments(hide(given)).map((argument) => Buffer.from(argument, "latin1"));
  const name = basename(startedAs());
  // The new command line must fit into the space of the old one.
  const isSet = [startedAs(), name].some((each) =>
    overwriteArguments([Buffer.from(each), ...args]),
  );
  // On Windows, the title is that of the user's console window.
  if (!isSet && process.platform !== "win32") process.title = [name, ...args].join(" ");
  // Only Linux has this file.
  attempt(() => writeFileSync("/proc/self/comm", name, { flag: "r+" }));
}
