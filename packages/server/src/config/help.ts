/** The texts for `--help`, `--version` and usage errors. */
import type { FlagDefinition, FlagSupport } from "./flags/definition.ts";
import { FLAG_SECTIONS } from "./flags/flags.ts";

export interface VersionFacts {
  /** The etcd release whose behaviour this server follows. Scripts parse this line. */
  readonly etcd: string;
  readonly kvorum: string;
  readonly node: string;
  /** For example `linux/x64`. */
  readonly platform: string;
}

export const USAGE = `Usage:

  kvorum [flags]
    Start a server.

  kvorum --version
    Show the version.

  kvorum -h | --help
    Show every flag.

  kvorum --config-file FILE
    Start with the settings of a YAML or JSON file. Other flags and ETCD_ variables are then
    ignored. A duration without a unit is in nanoseconds there, except heartbeat-interval
    and election-timeout, which are milliseconds.

  Sizes may have a unit (4GiB, 500MB), and durations may have days and weeks (7d, 1d12h, 2w).
`;

const SUPPORT_NOTES: Readonly<Record<FlagSupport, string>> = {
  works: "",
  planned: " (not supported yet: only the default is accepted)",
  idle: " (no effect)",
};

/** Describes a flag's purpose and support, in one or several lines. */
export function explain(flag: FlagDefinition): string {
  return `${flag.help}${SUPPORT_NOTES[flag.support]}`;
}

function describe(flag: FlagDefinition): string {
  const shown = flag.shownDefault ?? flag.default;
  return `  --${flag.name} '${shown}'\n    ${explain(flag).replaceAll("\n", "\n    ")}\n`;
}

/** The list of all flags. */
export function helpText(): string {
  const sections = FLAG_SECTIONS.map(
    (section) => `\n${section.title}:\n${section.flags.map(describe).join("")}`,
  );
  return `${sections.join("")}\n`;
}

export function versionText(facts: VersionFacts): string {
  return [
    `etcd Version: ${facts.etcd}`,
    `Kvorum Version: ${facts.kvorum}`,
    `Node Version: ${facts.node}`,
    `Node OS/Arch: ${facts.platform}`,
    "",
  ].join("\n");
}
