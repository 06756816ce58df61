/**
 * Golden CLI scenarios: lists of invocations for which every combination of CLI and server must produce the
 * same output. A scenario's invocations run sequentially against a dedicated cluster.
 */

/** Patterns and replacements that mask irrelevant differences. */
export type Replacements = readonly (readonly [RegExp, string])[];

export interface Invocation {
  /**
   * The command line in shell syntax: a leading NAME=value sets a variable, and single quotes group words. `{name}` is
   * a placeholder: {endpoint}, {member}, {cluster}, {peer}, {dir}, or a value captured from an earlier invocation.
   */
  readonly run: string;
  /** Written to standard input, which is then closed. */
  readonly input?: string;
  /** Runs in a pseudo-terminal, which merges stdout and stderr. */
  readonly pty?: true;
  /** Requires a subprocess, because it spawns programs, handles signals, or uses its working directory. */
  readonly process?: true;
  /** The placeholder name for the lease ID in the output. */
  readonly lease?: string;
  /** The placeholder name for the added member's ID in the output. */
  readonly newMember?: string;
  readonly masks?: Replacements;
  /** Sorts the output lines, because their order depends on IDs. */
  readonly sorted?: true;
}

/**
 * A step that manages a background command or writes a file. `begin` starts a command under the given name. `type`
 * writes to the named command's stdin, and `until` waits for its output to match.
 */
export type Action =
  | {
      readonly begin: string;
      readonly run: string;
      readonly pty?: true;
      readonly masks?: Replacements;
    }
  | { readonly type: string; readonly text: string }
  | { readonly until: string; readonly matches: RegExp }
  /** Stops the command with a signal or by closing its stdin, and records its output. */
  | { readonly end: string; readonly signal?: NodeJS.Signals }
  /** Writes a file under {dir}, from a string or a fixture. `.gz` fixtures are decompressed. */
  | { readonly file: string; readonly text?: string; readonly from?: string };

export type Step = string | Invocation | Action;

export interface Scenario {
  readonly name: string;
  /** The cluster size, or 0 for commands that need no server. */
  readonly members: 0 | 1 | 3;
  /** Disables the default `--endpoints` and timeout flags. */
  readonly omitEndpoints?: true;
  /** Set when the reference is etcdutl instead of etcdctl. */
  readonly usesEtcdutl?: true;
  /** Runs kvorumctl under the name etcdctl, where it keeps etcdctl's help and usage errors. */
  readonly isDropIn?: true;
  /** Set when only kvorumctl has the commands. The reference is kvorumctl with etcd. */
  readonly kvorumctlOnly?: true;
  readonly steps: readonly Step[];
}

export interface CommandLine {
  readonly env: Readonly<Record<string, string>>;
  readonly args: readonly string[];
}

const WORD = /(?:'[^']*'|[^\s'])+/g;
const ASSIGNMENT = /^([A-Z][A-Z0-9_]*)=([\s\S]*)$/;

/** Parses a command line without expanding placeholders. */
export function parseCommandLine(text: string): CommandLine {
  const words = (text.match(WORD) ?? []).map((word) => word.replaceAll("'", ""));
  const env: Record<string, string> = {};
  for (let match = ASSIGNMENT.exec(words[0] ?? ""); match !== null;) {
    env[match[1] ?? ""] = match[2] ?? "";
    words.shift();
    match = ASSIGNMENT.exec(words[0] ?? "");
  }
  return { env, args: words };
}

export function invocationCount({ steps }: Scenario): number {
  return steps.filter((step) => typeof step === "string" || "run" in step).length;
}
