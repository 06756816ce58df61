import type { Env } from "../../env/env.ts";
import { DirectoryStore } from "./directory-store.ts";
import type { ObjectStore } from "./object-store.ts";
import { sharedFileSystem } from "./shared-file-system.ts";
import type { StoreUrl } from "./store-url.ts";

/** Does no network I/O, and rejects only for a malformed setting. Credentials are resolved on first use. */
export async function openObjectStore(
  url: StoreUrl,
  env: Pick<Env, "fs" | "random" | "clock">,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<ObjectStore> {
  if (url.scheme === "file") {
    const { random, clock } = env;
    return new DirectoryStore({ fs: sharedFileSystem(env.fs), random, clock }, url.path, url.text);
  }
  const { S3Store } = await import("./s3/s3-store.ts");
  return new S3Store(url, env, environment);
}
