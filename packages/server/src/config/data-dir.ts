import type { StorageEngine } from "@kvorum/proto";
import type { FlagSet } from "./flags/flag-set.ts";

/** Returns the configured data directory, or the default derived from the member name. */
export function getDataDir(flags: FlagSet): string {
  return flags.get("data-dir", "string") || `${flags.get("name", "string")}.etcd`;
}

/** Returns undefined unless the flag is set, because only an explicit value can conflict with the directory. */
export function getStorageEngine(flags: FlagSet): StorageEngine | undefined {
  if (!flags.isSet("storage-engine")) return undefined;
  return flags.get("storage-engine", "choice") as StorageEngine;
}
