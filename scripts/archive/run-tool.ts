import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** Resolves to the program's output. A failure's message includes what the program printed to stderr. */
export async function runTool(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const options = { env: { ...process.env, ...env }, maxBuffer: 64 * 1024 * 1024 };
  try {
    return (await promisify(execFile)(program, args, options)).stdout;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new Error(`${program} is not on the PATH; install it`, { cause: error });
  }
}
