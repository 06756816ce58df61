/** Renders flags.md from the daemon's flag tables. */
import type { FlagDefinition } from "../../packages/server/src/config/flags/definition.ts";
import {
  FLAG_SECTIONS,
  FLAGS,
  LEGACY_FLAGS,
} from "../../packages/server/src/config/flags/flags.ts";
import type { Subcommand } from "../../packages/server/src/config/flags/subcommand.ts";
import { describeFlag } from "../../packages/server/src/config/help.ts";
import { COMMAND as DEV } from "../../packages/server/src/daemon/dev/dev-command.ts";
import { COMMAND as INIT } from "../../packages/server/src/daemon/init/init-options.ts";
import { COMMAND as GATEWAY } from "../../packages/server/src/daemon/tcp-proxy/gateway-command.ts";
import { code, codeBlock, escapeText, table } from "./markdown.ts";

export function flagsPage(): string[] {
  const ignored = [...FLAGS.values()].filter(({ kind }) => kind === "ignored");
  return [
    "# kvorum flags",
    "A setting comes from a flag, an environment variable or a " +
      "[configuration file](../../deploy/kvorum.conf.yml). Each flag has a variable whose name follows from its own: " +
      "`--data-dir` is `ETCD_DATA_DIR`. Setting both a flag and its variable is an error. " +
      "With `--config-file`, other flags and variables are ignored, with [a few exceptions](../guides/configuration.md#flags-beside-a-file).",
    "Sizes accept a unit (`4GiB`, `500MB`), and durations accept days and weeks (`7d`, `2w`). Lists are " +
      "comma-separated. Flags marked † are Kvorum extensions that etcd does not have.",
    ...FLAG_SECTIONS.flatMap(({ title, flags }) => [
      `## ${title}`,
      table(["Flag", "Type", "Default", "Description"], flags.map(flagRow)),
    ]),
    "## Flags of etcd 3.4 to 3.6",
    "These also work as variables and as keys of a configuration file. Setting one together with its successor is an " +
      "error, unless it is a variable or a key and both have the same value.",
    table(
      ["Flag", "Description"],
      LEGACY_FLAGS.map((flag) => [code(`--${flag.name}`), escapeText(describeFlag(flag))]),
    ),
    "## Ignored flags",
    `These etcd flags are accepted and ignored: ${ignored.map(({ name }) => code(`--${name}`)).join(", ")}.`,
    "## Subcommands",
    "Subcommands do not read `ETCD_` environment variables.",
    ...[INIT, DEV, GATEWAY].flatMap(subcommandSection),
  ];
}

function flagRow(flag: FlagDefinition): string[] {
  const values = flag.valid === undefined ? "" : `: ${flag.valid.map(code).join(", ")}`;
  return [
    code(`--${flag.name}`) + (flag.extension === true ? " †" : ""),
    flag.kind + values,
    code(flag.displayedDefault ?? flag.default),
    escapeText(describeFlag(flag)),
  ];
}

function subcommandSection({ words, summary, flags }: Subcommand): string[] {
  return [
    `### ${words}`,
    ...(summary === undefined ? [] : [escapeText(summary)]),
    codeBlock("text", `kvorum ${words} [flags]`),
    table(["Flag", "Type", "Default", "Description"], flags.map(flagRow)),
  ];
}
