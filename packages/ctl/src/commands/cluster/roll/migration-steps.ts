/** Coordinates `migrate switch` or `migrate revert`: prepares every host, and only then commits any. */
import { badArguments, commandError } from "../../../ctl-error.ts";
import { listEtcdMembers } from "../../../diagnosis/checks/migration.ts";
import { type ClusterState, responsiveMembers } from "../../../diagnosis/observations.ts";
import type { ProgramFailure } from "../../../io/run-program.ts";
import { hexId } from "../../../printers/table-data.ts";
import { type MemberCommand, runMemberCommand, type RunOptions } from "./member-command.ts";
import { tryPause } from "../../../io/pause.ts";

/** A host whose ssh has failed may have begun its commit. The others then convert within this time, and ignore an abort. */
const ABORT_DELAY_MS = 5_000;
/** A host that no abort reaches returns to etcd by itself. */
const ABORT_ROUNDS = 3;

interface MigrationCommand {
  readonly direction: string;
  readonly isAllAtOnce: boolean;
  readonly isDryRun: boolean;
  /** False if a shell would run other commands too, which must not run once per step. */
  readonly isRepeatable: boolean;
}

/** No argument contains a NUL, so it can separate them. */
const SEPARATOR = "\0";
const INVOCATION = /\bkvorumctl\b[^;&|\n]*?[\s\0]migrate([\s\0])\s*(switch|revert)(?![\w-])/g;

/** Recognizes `migrate switch` and `migrate revert` in an operator's command. */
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

function listIdFlags({ id }: MemberCommand, state: ClusterState): string[] {
  const [clusterId] = responsiveMembers(state).flatMap(([, { header }]) => header?.clusterId || []);
  return [...(clusterId ? [`--cluster-id=${hexId(clusterId)}`] : []), `--member-id=${hexId(id)}`];
}

export class MigrationSteps {
  readonly #migration: MigrationCommand;
  readonly #state: ClusterState;
  readonly #isAllAtOnce: boolean;
  readonly #committing = new Set<MemberCommand>();
  #aborting: Promise<void> | undefined;

  private constructor(migration: MigrationCommand, state: ClusterState, isAllAtOnce: boolean) {
    this.#migration = migration;
    this.#state = state;
    this.#isAllAtOnce = isAllAtOnce;
  }

  /** Returns undefined for any other command. */
  static recognize(
    template: readonly string[],
    state: ClusterState,
    isAllAtOnce = false,
  ): MigrationSteps | undefined {
    const migration = recognizeMigration(template);
    return migration && new MigrationSteps(migration, state, isAllAtOnce);
  }

  /** Throws if the hosts would restart nothing, or expect to stop together while the roll takes one at a time. */
  checkRoute(): void {
    const { direction, isAllAtOnce, isDryRun, isRepeatable } = this.#migration;
    if (isDryRun && isRepeatable) {
      throw commandError(
        `migrate ${direction} --dry-run restarts no member: use cluster exec instead of cluster roll; nothing was run`,
      );
    }
    const etcd = listEtcdMembers(this.#state).length;
    const remaining = direction === "switch" ? etcd : this.#state.members.length - etcd;
    if (!isAllAtOnce || this.#isAllAtOnce || remaining <= 1) return;
    throw badArguments(
      `migrate ${direction} --all-at-once needs cluster roll --all-at-once --allow-downtime; nothing was run`,
    );
  }

  /** A cluster whose Kvorum members ignore its etcd members stays unhealthy until this roll converts them, so the roll must not wait. */
  endsSplit({ members, memberListError }: ClusterState): boolean {
    const details = members.flatMap(({ about }) => about?.migration ?? []);
    return (
      this.#isAllAtOnce &&
      memberListError === undefined &&
      details.some(({ ignoredPeers, isShadow }) => ignoredPeers !== undefined && !isShadow) &&
      details.every(({ mismatchRevision }) => mismatchRevision === undefined)
    );
  }

  /** Runs the command in one step, for `cluster exec`. */
  exec(command: MemberCommand, options: RunOptions): Promise<ProgramFailure | undefined> {
    return this.#run(command, undefined, options);
  }

  /** Takes one host at a time, because ssh and sudo may prompt. Throws unless all are prepared. */
  async prepare(commands: readonly MemberCommand[], options: RunOptions): Promise<void> {
    const { direction, isRepeatable } = this.#migration;
    if (!isRepeatable) {
      options.io.err(
        `Warning: the hosts are not prepared first, because the command runs more than migrate ${direction}\n`,
      );
      return;
    }
    for (const command of commands) {
      const failure = await this.#run(command, "prepare", options);
      options.signal.throwIfAborted();
      if (failure === undefined) continue;
      const text = `the command failed for ${command.name}: ${failure.message}; its host is not prepared, so no member was stopped`;
      throw commandError(text);
    }
  }

  async commit(command: MemberCommand, options: RunOptions): Promise<ProgramFailure | undefined> {
    const { direction, isRepeatable } = this.#migration;
    if (!isRepeatable) return this.#run(command, undefined, options);
    this.#committing.add(command);
    const failure = await this.#run(command, "commit", options);
    this.#committing.delete(command);
    if (failure !== undefined && direction === "switch" && this.#isAllAtOnce) {
      await (this.#aborting ??= this.#abort(options));
    }
    return failure;
  }

  /** The other hosts would wait a minute for an etcd that does not stop. Repeats, because one may begin its commit late. */
  async #abort(options: RunOptions): Promise<void> {
    const { signal } = options;
    for (let round = 0; round < ABORT_ROUNDS; round++) {
      if (!(await tryPause(ABORT_DELAY_MS, signal))) return;
      if (this.#committing.size === 0) return;
      await Promise.all([...this.#committing].map((each) => this.#run(each, "abort", options)));
    }
  }

  #run(
    command: MemberCommand,
    step: string | undefined,
    options: RunOptions,
  ): Promise<ProgramFailure | undefined> {
    const { direction, isAllAtOnce } = this.#migration;
    const usages = this.#state.members.flatMap(({ about }) => about?.migration?.usage ?? []);
    const used = [
      ...(usages.some(({ hasAuth }) => hasAuth) ? ["auth"] : []),
      ...(usages.some(({ hasAlarm }) => hasAlarm) ? ["alarm"] : []),
    ];
    const flags = [
      ...(step === undefined ? [] : [`--step=${step}`]),
      ...listIdFlags(command, this.#state),
      ...(this.#isAllAtOnce && !isAllAtOnce ? ["--all-at-once"] : []),
      ...(direction === "revert" && usages.length > 0 ? [`--in-use=${used.join() || "none"}`] : []),
    ];
    return runMemberCommand(withFlags(command, flags), options);
  }
}
