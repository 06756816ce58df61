/** Opens an `s3://` argument. The server's code is loaded only then. */
import type { OpenedObject } from "@kvorum/server/offline";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";

export function isObjectUrl(path: string): boolean {
  return /^s3:\/\//i.test(path);
}

/** Once this has succeeded, the URL is known to hold no credentials and may be printed. */
export async function openObjectUrl(url: string, env: NodeJS.ProcessEnv): Promise<OpenedObject> {
  const { openObject } = await import("@kvorum/server/offline");
  return openObject(url, env).catch((error: unknown) => {
    throw new CtlError(ExitCode.badArgs, (error as Error).message, { cause: error });
  });
}
