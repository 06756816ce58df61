import { readFileSync, writeFileSync } from "node:fs";
import { redactArguments } from "../lib/redact.ts";

const NAME_PATH = "/proc/self/comm";

/** Node.js 24 and later name the process after its main thread, which `top` and the OOM killer would show. */
export function nameProcess(): void {
  try {
    const name = readFileSync(NAME_PATH, "latin1");
    if (name.includes("MainThread")) writeFileSync(NAME_PATH, "kvorum");
  } catch {
    // Only Linux has this file.
  }
}

/** Removes secrets from the command line that `ps` shows to all users. `process.argv` keeps them. */
export function hideSecretArguments(): void {
  const args = process.argv.slice(1);
  const redacted = redactArguments(args);
  if (redacted.every((argument, index) => argument === args[index])) return;
  const title = [process.argv0, ...process.execArgv, ...redacted].join(" ");
  try {
    // Setting the title also renames the process, which would hide it from `pgrep -x` and `pidof`.
    const name = readFileSync(NAME_PATH, "latin1").trimEnd();
    process.title = title;
    writeFileSync(NAME_PATH, name, "latin1");
  } catch {
    // Only Linux has this file.
    process.title = title;
  }
}
