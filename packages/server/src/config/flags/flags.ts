/**
 * Every flag of the daemon, with etcd's names, types and defaults. Flags that are not supported yet are defined too,
 * but accept only their default: silently ignoring a certificate or a token would be worse than refusing to start.
 */
import type { FlagDefinition, FlagSection } from "./definition.ts";
import { CLUSTERING_FLAGS } from "./clustering-flags.ts";
import { MEMBER_FLAGS } from "./member-flags.ts";
import { OPERATION_FLAGS } from "./operation-flags.ts";
import { SECURITY_FLAGS } from "./security-flags.ts";

/** The flags in the order of the help text. */
export const FLAG_SECTIONS: readonly FlagSection[] = [
  ...MEMBER_FLAGS,
  ...CLUSTERING_FLAGS,
  ...SECURITY_FLAGS,
  ...OPERATION_FLAGS,
];

const IGNORED_NAMES = [
  "cluster-active-size",
  "cluster-remove-delay",
  "cluster-sync-interval",
  "config",
  "force",
  "max-result-buffer",
  "max-retry-attempts",
  "peer-heartbeat-interval",
  "peer-election-timeout",
  "retry-interval",
  "snapshot",
  "v",
  "vv",
  "test.coverprofile",
  "test.outputdir",
] as const;

function ignoredFlag(name: string): FlagDefinition {
  return { name, kind: "ignored", default: "", support: "supported", help: "" };
}

/** Every flag by name, including those that are accepted and ignored. */
export const FLAGS: ReadonlyMap<string, FlagDefinition> = new Map(
  [...FLAG_SECTIONS.flatMap((section) => section.flags), ...IGNORED_NAMES.map(ignoredFlag)].map(
    (flag) => [flag.name, flag],
  ),
);
