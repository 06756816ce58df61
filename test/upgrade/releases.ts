/** All releases, oldest first. Add a line to `releases.json` for every release. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isReleaseBefore } from "../../packages/server/src/base/lib/version.ts";

export interface Release {
  readonly commit: string;
  readonly version: string;
}

export const RELEASES = JSON.parse(
  readFileSync(join(import.meta.dirname, "releases.json"), "utf8"),
) as readonly [Release, ...Release[]];

export const LAST_RELEASE: Release = RELEASES.at(-1)!;

/** True if a release has Kvorum's extensions to etcd: history, cluster settings and invitations. */
export function hasExtensions(version: string): boolean {
  return !isReleaseBefore(version, "0.2.0");
}
