/** Runs a task of tasks.ts: `scripts/main.ts SCRIPT [NAME] [ARGUMENT ...]`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { join } from "node:path";
import { SCRIPTS, type Task } from "./tasks.ts";

const root = join(import.meta.dirname, "..");
const FROM_SOURCE = "--conditions=source";
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs Node.js, and exits with its status if it fails. Signals are forwarded so that a test can stop its members. */
async function node(args: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, args, { cwd: root, stdio: "inherit" });
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  for (const signal of SIGNALS) process.on(signal, forward);
  const [code, cause] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
  for (const signal of SIGNALS) process.off(signal, forward);
  if (code !== 0) process.exit(code ?? 128 + constants.signals[cause]);
}

function help(script: string, [name, { usage, summary }]: [string, Task]): string {
  return `${["pnpm", script, name, usage].filter(Boolean).join(" ")}\n    ${summary}`;
}

const [script = "", ...words] = process.argv.slice(2).filter((word) => word !== "--");
const tasks = SCRIPTS[script];
if (tasks === undefined) throw new Error(`scripts/tasks.ts has no script "${script}"`);
const named = Object.entries(tasks).find(([name]) => name !== "" && name === words[0]);
const task = named?.[1] ?? tasks[""];
const args = named === undefined ? words : words.slice(1);

if (args[0] === "help" || args.includes("--help") || args.includes("-h")) {
  for (const entry of named ? [named] : Object.entries(tasks)) console.log(help(script, entry));
  process.exit(0);
}
const takesOperands = named !== undefined || script === "test";
if (args[0] !== undefined && (!task.usage || (!takesOperands && !args[0].startsWith("-")))) {
  console.error(`unknown argument "${args[0]}"; see "pnpm ${script} --help"`);
  process.exit(2);
}

if (task.needs !== undefined) await node(["node_modules/typescript/bin/tsc", "-b"]);
if (task.needs === "bundle") await node([FROM_SOURCE, "scripts/package/main.ts"]);
for (const program of task.programs) await node([FROM_SOURCE, ...program, ...args]);
