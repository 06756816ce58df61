/** Access to single objects by their URL, such as `s3://bucket/snapshot.db`. */
import { createNodeEnv } from "../../base/env/node-env.ts";
import type { ObjectStore } from "../../base/object-store/object-store.ts";
import type { StoreUrl } from "../../base/object-store/store-url.ts";
import type { Environment } from "../../config/environment.ts";

export interface OpenedObject {
  /** The caller must close it. */
  readonly store: ObjectStore;
  readonly name: string;
}

/** Does no network I/O. Rejects for a malformed URL or variable, without quoting it. */
export async function openObject(url: string, environment: Environment): Promise<OpenedObject> {
  const { splitObjectUrl } = await import("../../base/object-store/store-url.ts");
  const { store, name } = splitObjectUrl(url);
  return { store: await openStore(store, environment), name };
}

export async function openStore(url: StoreUrl, environment: Environment): Promise<ObjectStore> {
  const { openObjectStore } = await import("../../base/object-store/open-store.ts");
  return openObjectStore(url, createNodeEnv({ logLevel: "warn" }), environment);
}
