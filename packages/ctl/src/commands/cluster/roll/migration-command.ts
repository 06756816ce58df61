/** Recognizes `migrate switch` and `migrate revert` in an operator's command, and adds flags to them. */
import { type ClusterState, responsiveMembers } from "../../../diagnosis/observations.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { MemberCommand } from "./member-command.ts";

export interface MigrationCommand {
  readonly direction: string;
  readonly isAllAtOnce: boolean;
  readonly isDryRun: boolean;
  /** False if a shell would run other commands too, which must not run once per step. */
  readonly isRepeatable: boolean;
}

/** No argument contains a NUL, so it can separate them. */
const SEPARATOR = "\0";
const INVOCATION = /\bkvorumctl\b[^;&|\n]*?[\s\0]migrate([\s\0])\s*(switch|revert)(?![\w-])/g;

export function recognizeMigration(argv: readonly string[]): MigrationCommand | undefined {
  const text = argv.join(SEPARATOR);
  const match = [...text.matchAll(INVOCATION)].at(-1);
  if (match === undefined) return undefined;
  return {
    direction: match[2]!,
    isAllAtOnce: /--all-at-once(?!=[f0])/i.test(text.slice(match.index)),
    isDryRun: /--dry-run(?!=[f0])/i.test(text.slice(match.index)),
    isRepeatable: !/[;|\n`]|(?<!>)&|\$\(/.test(text),
  };
}

/** The flags follow the subcommand directly, because it may be inside a shell's quotes. */
export function withFlags(command: MemberCommand, flags: readonly string[]): MemberCommand {
  const text = command.argv
    .join(SEPARATOR)
    .replaceAll(INVOCATION, (words, space: string) => [words, ...flags].join(space));
  return { ...command, argv: text.split(SEPARATOR) };
}

export function listIdFlags({ id }: MemberCommand, state: ClusterState): string[] {
  const [clusterId] = responsiveMembers(state).flatMap(([, { header }]) => header?.clusterId || []);
  return [...(clusterId ? [`--cluster-id=${hexId(clusterId)}`] : []), `--member-id=${hexId(id)}`];
}
