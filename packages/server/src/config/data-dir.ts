import type { FlagSet } from "./flags/flag-set.ts";

/** Returns the configured data directory, or the default derived from the member name. */
export function getDataDir(flags: FlagSet): string {
  return flags.get("data-dir", "string") || `${flags.get("name", "string")}.etcd`;
}
