/** Fetches other Node.js releases for the tests from the npm package `node`. */
import { join } from "node:path";
import { tryRun, npmInstall } from "./npm-install.ts";

const CURRENT_MAJOR = Number.parseInt(process.versions.node, 10);

/** The path of the binary, or the reason why it is unavailable on this host. */
export type NodeRelease = { readonly path: string } | { readonly skip: string };

/** Fetches the latest release of a major version, or returns the cached one. */
export async function fetchNodeRelease(major: number): Promise<NodeRelease> {
  if (major === CURRENT_MAJOR) return { path: process.execPath };
  const installed = await npmInstall(`node-releases/${major}`, `node@${major}`);
  if ("skip" in installed) return installed;
  const path = join(installed.dir, "node_modules/node/bin/node");
  const failure = await tryRun(path, ["--version"], installed.dir);
  return failure === undefined ? { path } : { skip: `Node.js ${major} does not run: ${failure}` };
}
