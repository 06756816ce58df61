/** A private temporary directory, which is removed even if a signal terminates the process. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { ioError } from "../ctl-error.ts";
import { formatOsError } from "./os-error.ts";
import { removeOnExit } from "./remove-on-exit.ts";

async function create(fallbacks: readonly string[]): Promise<string> {
  const errors: unknown[] = [];
  for (const parent of [tmpdir(), ...fallbacks]) {
    try {
      return await mkdtemp(join(resolve(parent), "kvorumctl-"));
    } catch (error) {
      errors.push(error);
    }
  }
  const text = formatOsError("create a temporary directory in", errors[0], tmpdir());
  throw ioError(`cannot ${text}; set TMPDIR to a writable directory`);
}

/** `fallbacks` are tried when the temporary directory is not writable, as in many containers. */
export async function withWorkDirectory<T>(
  fallbacks: readonly string[],
  work: (directory: string) => Promise<T>,
): Promise<T> {
  const directory = await create(fallbacks);
  const cancelRemoval = removeOnExit(directory, { isDirectory: true });
  try {
    return await work(directory);
  } finally {
    await rm(directory, { recursive: true, force: true }).finally(cancelRemoval);
  }
}
