/** Provides Python with the test clients, in a virtual environment that is created on first use. */
import { existsSync } from "node:fs";
import { rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "./run-command.ts";

const dir = join(import.meta.dirname, "../clients/python");
const environment = join(dir, ".venv");
const requirements = join(dir, "requirements.txt");

const interpreterOf = (venv: string): string => join(venv, "bin", "python");

/** The path of the interpreter, or the reason why it is unavailable on this host. */
export type Python =
  | { readonly skip: false; readonly path: string }
  | { readonly skip: string; readonly path: "" };

async function run(file: string, ...args: string[]): Promise<boolean> {
  try {
    return (await runCommand(file, args, { env: process.env, timeoutMs: 240_000 })).code === 0;
  } catch {
    return false;
  }
}

async function isCurrent(): Promise<boolean> {
  if (!existsSync(environment)) return false;
  return (await stat(environment)).mtimeMs >= (await stat(requirements)).mtimeMs;
}

/** Safe to call from several processes at once. */
export async function openPython(): Promise<Python> {
  const path = interpreterOf(environment);
  if (await isCurrent()) return { skip: false, path };
  const tempVenv = `${environment}.${process.pid}`;
  try {
    if (!(await run("python3", "-m", "venv", tempVenv))) {
      return { skip: "no python3 with venv on this machine", path: "" };
    }
    const install = ["-m", "pip", "install", "--quiet", "--requirement", requirements];
    if (!(await run(interpreterOf(tempVenv), ...install))) {
      return { skip: "the Python packages cannot be installed", path: "" };
    }
    // Another process may have created the environment first and may already be using it.
    if (existsSync(environment) && !(await isCurrent())) await rm(environment, { recursive: true });
    await rename(tempVenv, environment).catch(() => undefined);
    return { skip: false, path };
  } finally {
    await rm(tempVenv, { recursive: true, force: true });
  }
}
