/** Every flag of the daemon, with etcd's names, types and defaults. */
import { defineSection, type FlagDefinition, type FlagSection, supported } from "./definition.ts";
import type { FlagValueByKind } from "./flag-kinds.ts";
import type { FlagSet } from "./flag-set.ts";
import { GATE_FLAGS, REMOVED, RENAMED_FLAGS } from "./legacy-flags.ts";
import { LISTENERS, MEMBER } from "./member-flags.ts";
import {
  AUTO_JOIN,
  CLUSTERING,
  DISCOVERY,
  JOINING,
  LEADERSHIP,
  MIGRATION,
} from "./clustering-flags.ts";
import { CLIENT_TLS, PEER_TLS, TLS_AND_AUTH } from "./security-flags.ts";
import {
  BACKUP,
  HISTORY,
  LOGGING,
  MONITORING,
  PROGRAM,
  TUNING,
  UNSAFE,
} from "./operation-flags.ts";

/** The flags in the order of the help text. */
export const FLAG_SECTIONS: readonly FlagSection[] = [
  defineSection("Member", MEMBER),
  defineSection("Listeners and limits", LISTENERS),
  defineSection("Clustering", CLUSTERING),
  defineSection("Joining a running cluster (not in etcd)", JOINING),
  defineSection("Members that replace themselves (not in etcd)", AUTO_JOIN),
  defineSection("Migration from etcd (not in etcd)", MIGRATION),
  defineSection("Leadership (not in etcd)", LEADERSHIP),
  defineSection("Discovery", DISCOVERY),
  defineSection("Client TLS and access control", CLIENT_TLS),
  defineSection("Peer TLS", PEER_TLS),
  defineSection("TLS versions and authentication", TLS_AND_AUTH),
  defineSection("Logging", LOGGING),
  defineSection("Profiling, monitoring and tracing", MONITORING),
  defineSection("Tuning", TUNING),
  defineSection("History (not in etcd)", HISTORY),
  defineSection("Continuous backup (not in etcd)", BACKUP),
  defineSection("Unsafe (these weaken guarantees)", UNSAFE),
  defineSection("Program", PROGRAM),
];

type Declarations = typeof MEMBER &
  typeof LISTENERS &
  typeof CLUSTERING &
  typeof JOINING &
  typeof AUTO_JOIN &
  typeof MIGRATION &
  typeof LEADERSHIP &
  typeof DISCOVERY &
  typeof CLIENT_TLS &
  typeof PEER_TLS &
  typeof TLS_AND_AUTH &
  typeof LOGGING &
  typeof MONITORING &
  typeof TUNING &
  typeof HISTORY &
  typeof BACKUP &
  typeof UNSAFE &
  typeof PROGRAM;

export type FlagName = keyof Declarations;

/** The value of each flag by its name, typed by the flag's kind. Durations are in milliseconds. */
export type FlagValues = {
  readonly [Name in FlagName]: FlagValueByKind[Declarations[Name]["kind"]];
};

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

const DECLARED = FLAG_SECTIONS.flatMap((section) => section.flags);
const IGNORED = IGNORED_NAMES.map((name) => supported(name, "ignored", ""));

function deprecation(name: string, successor: string): string {
  return `--${name} is deprecated. Use '--${successor}' instead.`;
}

function defineRenamed([name, successor]: readonly [string, string]): FlagDefinition {
  const flag = DECLARED.find((declared) => declared.name === successor)!;
  const alias = { ...flag, name, scope: "run", help: `Same as --${successor}.` } as const;
  return flag.support === "noop" ? alias : { ...alias, deprecation: deprecation(name, successor) };
}

function defineGateFlag([name, gate]: readonly [string, string]): FlagDefinition {
  const successor = `feature-gates=${gate}=true|false`;
  const flag = supported(name, "bool", `Same as --${successor}.`);
  return { ...flag, deprecation: deprecation(name, successor) };
}

/** The flags that only etcd 3.4 to 3.6 have. The help text and the sample file omit them. */
export const LEGACY_FLAGS: readonly FlagDefinition[] = [
  ...[...RENAMED_FLAGS].map(defineRenamed),
  ...[...GATE_FLAGS].map(defineGateFlag),
  ...defineSection("", REMOVED).flags,
];

/** Every flag by name, including those that are translated or ignored. */
export const FLAGS: ReadonlyMap<string, FlagDefinition> = new Map(
  [...DECLARED, ...LEGACY_FLAGS, ...IGNORED].map((flag) => [flag.name, flag]),
);

export function readFlagValues(flags: FlagSet): FlagValues {
  return Object.fromEntries(
    DECLARED.map(({ name, kind }) => [name, flags.get(name, kind)]),
  ) as FlagValues;
}
