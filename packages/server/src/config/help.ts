/** The texts for `--help`, `--version` and usage errors. */
import type { FlagDefinition, FlagSupport } from "./flags/definition.ts";
import { FLAG_SECTIONS } from "./flags/flags.ts";

export interface VersionInfo {
  /** The etcd release whose behavior this server follows. Scripts parse this line. */
  readonly etcd: string;
  readonly kvorum: string;
  readonly node: string;
  /** For example `linux/x64`. */
  readonly platform: string;
}

export const USAGE = `Usage:

  kvorum [flags]
    Start a server.

  kvorum version | --version
    Show the version.

  kvorum help | -h | --help
    Show all flags.

  kvorum --config-file FILE
    Load the configuration from a YAML or JSON file. Other flags and ETCD_ variables are
    ignored, except for --join, --join-file, --dry-run, --adopt-etcd-data,
    --adopt-all-at-once, --revert-to-etcd, --storage-engine and --audit-log. In the file, a
    duration without a unit is in nanoseconds, except for heartbeat-interval and
    election-timeout, which are in milliseconds.

  kvorum init [flags]
    Create the first member of a cluster with mTLS and auth, its configuration file and
    a kvorumctl context. See kvorum init --help.

  kvorum dev [flags]
    Start a local cluster for development. See kvorum dev --help.

  kvorum gateway start [flags]
    Start a TCP proxy that forwards client connections to the members of a cluster.
    See kvorum gateway start --help.

  Sizes may have a unit (4GiB, 500MB), and durations may have days and weeks (7d, 1d12h, 2w).
`;

const SUPPORT_NOTES: Readonly<Record<FlagSupport, string>> = {
  supported: "",
  refused: " (only the default is accepted)",
  noop: " (no effect)",
};

/** Returns the flag's help, with a note if it is unsupported or has no effect. May span several lines. */
export function describeFlag(flag: FlagDefinition): string {
  return `${flag.help}${SUPPORT_NOTES[flag.support]}`;
}

function formatFlag(flag: FlagDefinition): string {
  const value = flag.displayedDefault ?? flag.default;
  return `  --${flag.name} '${value}'\n    ${describeFlag(flag).replaceAll("\n", "\n    ")}\n`;
}

export function formatHelp(): string {
  const sections = FLAG_SECTIONS.map(
    (section) => `\n${section.title}:\n${section.flags.map(formatFlag).join("")}`,
  );
  return `${sections.join("")}\nThe --experimental-* flags of etcd 3.4 to 3.6 are accepted as aliases.\n\n`;
}

export function formatVersion(info: VersionInfo): string {
  return [
    `etcd Version: ${info.etcd}`,
    `Kvorum Version: ${info.kvorum}`,
    `Node Version: ${info.node}`,
    `Node OS/Arch: ${info.platform}`,
    "",
  ].join("\n");
}
