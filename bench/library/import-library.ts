import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as library from "@kvorum/client";

/** Loads the compiled client library of a checkout, which may be that of another release. */
export async function importLibrary(checkout: string): Promise<typeof library> {
  const { href } = pathToFileURL(join(checkout, "packages/client/dist/index.js"));
  return (await import(href)) as typeof library;
}
