/** Decides which lines of a shell get its credentials: only those for the cluster that the credentials were given for. */
import { contextsPath } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { hasAddress } from "../../contexts/address.ts";
import {
  contextEndpoints,
  isOverridden,
  targetsOtherCluster,
  withContextDefaults,
} from "../../contexts/choose-context.ts";
import { type Context, readContexts } from "../../contexts/context-file.ts";
import { CREDENTIAL_FLAGS, credentialsFromVariables } from "../../contexts/credentials.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { CONTEXT_FLAGS } from "../../grammar/global-flags.ts";

function toContext(name: string, flags: FlagValues): Context {
  const settings = CONTEXT_FLAGS.filter(
    ({ name: flag }) => flags.changed(flag) || flag === "endpoints",
  ).map(({ name: flag }) => [flag, flags.get(flag)] as const);
  return { name, flags: new Map(settings), isReadOnly: false };
}

const hasCredentials = ({ flags }: Context): boolean =>
  CREDENTIAL_FLAGS.some((name) => flags.has(name));

function overlaps(a: Context, b: Context): boolean {
  if (a.flags.has("discovery-srv") || b.flags.has("discovery-srv")) {
    return ["discovery-srv", "discovery-srv-name"].every(
      (name) => a.flags.get(name) === b.flags.get(name),
    );
  }
  return contextEndpoints(a).some((endpoint) => hasAddress(contextEndpoints(b), endpoint));
}

export class ShellCredentials {
  readonly #shell: Pick<CommandContext, "flags" | "io">;
  /** The context that applied when the shell started. */
  readonly #initial: Context | undefined;
  /** The cluster that the shell was started for, with all of its settings. */
  readonly #home: Context;
  /** True if the shell's flags or variables hold credentials for that cluster. */
  readonly #hasOwn: boolean;

  constructor(shell: Pick<CommandContext, "flags" | "io">, initial: Context | undefined) {
    const { flags } = shell;
    this.#shell = shell;
    this.#initial = initial;
    this.#home = toContext(
      initial?.name ?? "",
      initial ? withContextDefaults(flags, initial) : flags,
    );
    // A password without any user is meant for a context that the script selects.
    const isComplete = CREDENTIAL_FLAGS.some(
      (name) => name !== "password" && this.#home.flags.has(name),
    );
    this.#hasOwn = isComplete && CREDENTIAL_FLAGS.some((name) => flags.changed(name));
  }

  /** Reports whether a line can connect with the shell's environment and without a check, as completion does. */
  isSafe(line: FlagValues, pinned: string): boolean {
    const context = this.#find(line, pinned);
    if (!this.#isHome(context, line) && credentialsFromVariables(this.#shell.flags).length > 0)
      return false;
    if (!this.#isHome(context, line) && context?.name === this.#home.name) return !this.#hasOwn;
    return !this.#leaves(line, context);
  }

  /**
   * Resolves to false if the line must run without the credentials from the shell's flags and variables. Rejects if it would
   * take those of the pinned context elsewhere.
   */
  async allows(command: string, line: FlagValues, pinned: string): Promise<boolean> {
    if (!this.#hasOwn && !line.changed("endpoints") && !line.changed("discovery-srv")) return true;
    const context = this.#find(line, pinned);
    const isHome = this.#isHome(context, line);
    if (isHome && command === "diff") await this.#checkAgainst(line);
    const usesContext = context !== undefined && command !== "context add";
    if (!usesContext && !this.#hasOwn) return true;
    if (!this.#leaves(line, context)) return isHome || !this.#hasOwn;
    const cluster = isHome || context === undefined ? this.#home : context;
    if (
      !line.changed("discovery-srv") &&
      (await this.#leadsTo(line.strings("endpoints"), cluster))
    ) {
      return isHome || !this.#hasOwn;
    }
    const target = line.string("discovery-srv") || line.strings("endpoints").join();
    const problem = `${target} does not respond as a member of the shell's cluster`;
    if (usesContext) {
      throw badArguments(
        `${problem}; add --context='' to run without context ${context.name} and its credentials`,
      );
    }
    if (!CREDENTIAL_FLAGS.some((name) => line.changed(name))) {
      this.#shell.io.err(
        `Warning: ${problem}, so this command does not get the shell's credentials\n`,
      );
    }
    return false;
  }

  #find(line: FlagValues, pinned: string): Context | undefined {
    const name = line.changed("context") ? line.string("context") : pinned;
    return name === "" ? undefined : this.#saved(name);
  }

  #saved(name: string): Context | undefined {
    const path = contextsPath(this.#shell.io.env);
    return path === undefined ? undefined : readContexts(path)?.all.get(name);
  }

  /** Compares the endpoints, because `context add` can point the same name at another cluster. */
  #isHome(context: Context | undefined, line: FlagValues): boolean {
    if (context === undefined) return this.#initial === undefined && !line.changed("context");
    return overlaps(context, this.#initial ?? this.#home);
  }

  /** Reports whether the line would take credentials that it does not name to endpoints of its own. */
  #leaves(line: FlagValues, context: Context | undefined): boolean {
    if (line.changed("context")) return false;
    const cluster = context ?? this.#home;
    return (this.#hasOwn || hasCredentials(cluster)) && targetsOtherCluster(line, cluster);
  }

  /** `diff` uses the credentials of its command line for both clusters, and cannot tell the shell's from those. */
  async #checkAgainst(line: FlagValues): Promise<void> {
    const against = line.strings("against");
    const isInherited = (name: string): boolean =>
      this.#shell.flags.changed(name) && !isOverridden(line, name);
    if (against.length === 0 || !CREDENTIAL_FLAGS.some(isInherited)) return;
    if (this.#saved(against.join()) !== undefined || (await this.#leadsTo(against, this.#home)))
      return;
    throw badArguments(
      `the shell's credentials are not sent to ${against.join()}; repeat them on this line, or give --against a context`,
    );
  }

  async #leadsTo(endpoints: readonly string[], cluster: Context): Promise<boolean> {
    const { leadsToCluster } = await import("../../contexts/leads-to-cluster.ts");
    return leadsToCluster(endpoints, cluster, this.#shell.flags, this.#shell.io);
  }
}
