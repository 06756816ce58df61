/** Provides Python with the test clients, in a virtual environment that is created on first use. */
import { existsSync } from "node:fs";
import { rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "./run-command.ts";

const dir = join(import.meta.dirname, "../clients/python");
const venvDir = join(dir, ".venv");
const requirements = join(dir, "requirements.txt");

const pythonPath = (venv: string): string => join(venv, "bin", "python");

/** The path of the interpreter, or the reason why it is unavailable on this host. */
export type Python =
  { readonly skip: false; readonly path: string } | { readonly skip: string; readonly path: "" };

async function run(file: string, ...args: string[]): Promise<boolean> {
  try {
    return (await runCommand(file, args, { env: process.env, timeoutMs: 240_000 })).code === 0;
  } catch {
    return false;
  }
}

async function isUpToDate(): Promise<boolean> {
  if (!existsSync(venvDir)) return false;
  return (await stat(venvDir)).mtimeMs >= (await stat(requirements)).mtimeMs;
}

/** Safe to call from several processes at once. */
export async function openPython(): Promise<Python> {
  const path = pythonPath(venvDir);
  if (await isUpToDate()) return { skip: false, path };
  const tempVenv = `${venvDir}.${process.pid}`;
  try {
    if (!(await run("python3", "-m", "venv", tempVenv))) {
      return { skip: "no python3 with venv on this machine", path: "" };
    }
    const install = ["-m", "pip", "install", "--quiet", "--requirement", requirements];
    if (!(await run(pythonPath(tempVenv), ...install))) {
      return { skip: "the Python packages cannot be installed", path: "" };
    }
    // Remove only an outdated environment: another process may have just created a current one and be using it.
    if (existsSync(venvDir) && !(await isUpToDate())) await rm(venvDir, { recursive: true });
    await rename(tempVenv, venvDir).catch(() => undefined);
    return { skip: false, path };
  } finally {
    await rm(tempVenv, { recursive: true, force: true });
  }
}
