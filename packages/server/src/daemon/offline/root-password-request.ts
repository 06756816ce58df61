/**
 * Resets a lost root password through a running member's data directory. Anyone who can write there already controls
 * the member, so this grants nothing new. The command writes a request file; the member (see
 * `daemon/root-password-reset.ts`) deletes it, changes the password through the log, and writes a result file.
 */
import type { Env } from "../../base/env/env.ts";
import { readFile, replaceFile, tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { sleep } from "../../base/env/sleep.ts";
import { stayAlive } from "../../base/env/stay-alive.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";

export const REQUEST_FILE = "RESET-ROOT";
export const RESULT_FILE = "RESET-ROOT-RESULT";

export interface RootPasswordRequest {
  readonly id: string;
  readonly password: string;
  /** Milliseconds since the Unix epoch. Keeps a request whose command was killed from taking effect later. */
  readonly expiresMs: number;
}

export interface RootPasswordResult {
  readonly id: string;
  /** Absent on success. */
  readonly error?: string;
}

const PICKUP_TIMEOUT_MS = 5_000;
const RESULT_TIMEOUT_MS = 60_000;
const POLL_MS = 50;

/** Returns the fields of a JSON file, none if it is malformed, or undefined if it does not exist. */
export async function readFields(
  fs: FileSystem,
  path: string,
): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    return { ...(JSON.parse(Buffer.from(await readFile(fs, path)).toString()) as object) };
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

/**
 * Resolves to the new, random password once the cluster has committed it. Rejects with
 * ValueError if no member takes the request or the member reports a failure.
 */
export async function requestRootPassword(
  { clock, fs, random }: Env,
  dataDir: string,
  wait = (ms: number): Promise<void> => stayAlive(sleep(clock, ms)),
): Promise<string> {
  const directory = `${dataDir}/member`;
  if ((await tryStat(fs, `${directory}/STORE`)) === undefined) {
    throw new ValueError(`${dataDir} is not a member's data directory`);
  }
  const id = random.nextUint64().toString(16);
  const password = Buffer.from(random.bytes(16)).toString("hex");
  const expiresMs = clock.wallMs() + PICKUP_TIMEOUT_MS;
  const request: RootPasswordRequest = { id, password, expiresMs };
  await replaceFile(fs, directory, REQUEST_FILE, Buffer.from(JSON.stringify(request)));
  const startMs = clock.monotonicMs();
  while (clock.monotonicMs() - startMs < RESULT_TIMEOUT_MS) {
    await wait(POLL_MS);
    const result = await readFields(fs, `${directory}/${RESULT_FILE}`);
    if (result?.["id"] === id) {
      await fs.remove(`${directory}/${RESULT_FILE}`);
      if (typeof result["error"] === "string") throw new ValueError(result["error"]);
      return password;
    }
    const isLate = clock.monotonicMs() - startMs > PICKUP_TIMEOUT_MS;
    if (isLate && (await tryStat(fs, `${directory}/${REQUEST_FILE}`)) !== undefined) {
      await fs.remove(`${directory}/${REQUEST_FILE}`);
      throw new ValueError(
        `no member took the request in ${dataDir}, so nothing was changed: ` +
          "the member must be serving clients",
      );
    }
  }
  throw new ValueError(
    "the member reported no result, and the password may have changed: check its log, and run the command again",
  );
}
