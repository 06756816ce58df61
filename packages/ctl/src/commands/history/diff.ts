/** `diff`: compares keys between two points in time, two clusters or two snapshot files. */
import { isIP } from "node:net";
import type { Command, CommandContext } from "../../command.ts";
import { withContextOnly } from "../../contexts/choose-context.ts";
import { CtlError, SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { withPrefix } from "../../input/key-range.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { textField } from "../../printers/key-text.ts";
import { pagesOf, type Store } from "../../keyspace/pages.ts";
import { withOffline } from "../../offline.ts";
import { type Difference, differences } from "../../history/range-diff.ts";
import { openHistory } from "../../history/open-history.ts";
import { IncompleteRanges } from "../../history/incomplete-ranges.ts";
import { loadValueDiff, patchOf } from "../../history/value-diff.ts";
import type { TimeSpec } from "../../history/time-spec.ts";
import { StoredValue } from "../../printers/plain/stored-value.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { openClient } from "../../session/session.ts";
import { badArguments } from "../shared/arguments.ts";
import { optionalWhen, whenFlag } from "../shared/time-flag.ts";
import {
  type Context,
  CONTEXT_NAME,
  contextsPath,
  readContexts,
} from "../../contexts/context-file.ts";
import { errorText } from "../../error-text.ts";
import { Output } from "../../printers/output.ts";

type Kind = "added" | "removed" | "changed";

/**
 * Returns the context that `--against` names, if any. A list, a value with a port or a scheme, an IP address and
 * `localhost` are always endpoints. A bare host name selects the context of that name if there is one.
 */
function contextFromEndpoints(
  endpoints: readonly string[],
  env: NodeJS.ProcessEnv,
): Context | undefined {
  const [name = ""] = endpoints;
  const isHost = name === "localhost" || isIP(name) !== 0;
  if (endpoints.length !== 1 || isHost || !CONTEXT_NAME.test(name)) return undefined;
  const path = contextsPath(env);
  return path === undefined ? undefined : readContexts(path)?.all.get(name);
}

function kindOf({ before, after }: Difference): Kind {
  if (before === undefined) return "added";
  return after === undefined ? "removed" : "changed";
}

function json(difference: Difference): unknown {
  const { key, before, after } = difference;
  return {
    change: kindOf(difference),
    ...textField("key", key),
    before: before && new StoredValue(before.value),
    after: after && new StoredValue(after.value),
  };
}

/**
 * Prints differences as they are found, and resolves to true if there are any. On a TTY, also prints their
 * counts.
 */
async function printDifferences(
  { host, print }: CommandContext,
  found: AsyncIterable<Difference> | Iterable<Difference>,
): Promise<boolean> {
  const compare = await loadValueDiff();
  const counts = { added: 0, removed: 0, changed: 0 };
  for await (const difference of found) {
    counts[kindOf(difference)]++;
    await print({
      kind: "listing",
      lines: (style) => patchOf(difference, compare, style),
      json: () => json(difference),
    });
  }
  const parts = Object.entries(counts).filter(([, count]) => count > 0);
  const text = parts.map(([kind, count]) => `${count} ${kind}`).join(", ");
  if (host.stderrIsTTY) host.err(`${text === "" ? "no difference" : text}\n`);
  return parts.length > 0;
}

async function diffFiles(context: CommandContext, before: string, after: string): Promise<boolean> {
  await choosePrinter(context.path, context.flags); // Report an unknown format before an invalid file.
  if (before === "-" && after === "-") throw badArguments("only one snapshot can come from stdin");
  const input = { host: context.host, operation: "open" } as const;
  const found = await withSnapshotFile({ ...input, path: before }, (first) =>
    withSnapshotFile({ ...input, path: after }, (second) =>
      withOffline((offline) => offline.compareSnapshots(first, second)),
    ),
  );
  return printDifferences(context, found);
}

async function diffRevisions(context: CommandContext, prefix: string): Promise<boolean> {
  const { flags, host, session } = context;
  const [from, to] = [whenFlag("from", flags.string("from")), optionalWhen(flags, "to")];
  const store = await session();
  const range = withPrefix(prefix);
  const history = await openHistory(store, range);
  const stateAt = async (when: TimeSpec | undefined) => {
    const revision = when && (await history.resolve(when)).revision;
    const unknown = new IncompleteRanges(revision ?? Infinity);
    const pages =
      revision === undefined ? pagesOf(store, range) : history.pages(range, { revision });
    return { unknown, pages: unknown.track(pages) };
  };
  const [earlier, later] = [await stateAt(from), await stateAt(to)];
  async function* knownDifferences(): AsyncGenerator<Difference> {
    for await (const difference of differences(earlier.pages, later.pages)) {
      const { key, before, after } = difference;
      const isUnknown =
        (!before && earlier.unknown.covers(key)) || (!after && later.unknown.covers(key));
      if (!isUnknown) yield difference;
    }
  }
  const differs = await printDifferences(context, knownDifferences());
  const gap = earlier.unknown.text ?? later.unknown.text;
  if (gap === undefined) return differs;
  if (!differs) throw new CtlError(ExitCode.error, `${gap}; the other keys are identical`);
  host.err(`Warning: ${gap}, so differences may be missing\n`);
  return true;
}

/**
 * Returns the other cluster's flags. A context supplies its own credentials; endpoints reuse the first
 * cluster's.
 */
function otherFlags(local: FlagValues, env: NodeJS.ProcessEnv): FlagValues {
  const against = local.strings("against");
  const context = contextFromEndpoints(against, env);
  if (context !== undefined) return withContextOnly(local, context);
  return local.with(
    new Map<string, string | readonly string[]>([
      ["endpoints", against],
      ["discovery-srv", ""],
    ]),
  );
}

async function diffClusters(context: CommandContext, prefix: string): Promise<boolean> {
  const { flags, host, session } = context;
  if (flags.strings("against").length === 0) {
    throw badArguments("--against is empty; specify a context name or endpoints");
  }
  const local = await session();
  const prompt = "Password of the other cluster: ";
  const other = await openClient(otherFlags(local.flags, host.env), host, prompt);
  try {
    const remote: Store = { client: other, call: local.call };
    const range = withPrefix(prefix);
    return await printDifferences(
      context,
      differences(pagesOf(local, range), pagesOf(remote, range)),
    );
  } finally {
    other.close();
  }
}

const USAGE =
  "diff takes a prefix with --from or --against, or two snapshot files: diff /app/ --from '10 min ago'";

function compareStates(context: CommandContext): Promise<boolean> {
  const { args, flags } = context;
  const [first, second] = args;
  const [isRevisions, isClusters] = [flags.string("from") !== "", flags.changed("against")];
  if (flags.string("to") !== "" && !isRevisions) throw badArguments("--to requires --from");
  if (isRevisions && isClusters) throw badArguments("--from and --against are mutually exclusive");
  if (isRevisions || isClusters) {
    if (first === undefined || args.length > 1) throw badArguments(USAGE);
    return (isRevisions ? diffRevisions : diffClusters)(context, first);
  }
  if (first === undefined || second === undefined || args.length > 2) throw badArguments(USAGE);
  return diffFiles(context, first, second);
}

const EXIT_DIFFERENT = 1;
/** The exit status for errors, as in diff(1). */
const EXIT_ERROR = 2;

type Comparison = (context: CommandContext) => Promise<boolean>;

function toDiffError(error: unknown): unknown {
  const isKnown = error instanceof CtlError || error instanceof SilentExit;
  if (isKnown && error.exitCode !== ExitCode.error) return error;
  if (error instanceof SilentExit) return new SilentExit(EXIT_ERROR);
  return new CtlError(EXIT_ERROR, errorText(error), { cause: error });
}

/**
 * Runs the comparison and flushes the printer. `run.ts` flushes `-o table` output only if the command returns, but
 * `--exit-code` throws when there are differences.
 */
async function compareAndFlush(context: CommandContext, compare: Comparison): Promise<boolean> {
  const { path, flags, host } = context;
  const printer = await choosePrinter(path, flags);
  if (printer.end === undefined) return compare(context);
  const output = new Output(await host.styleOf("stdout"), host.columns);
  const print: CommandContext["print"] = (report) => Promise.resolve(printer.print(report, output));
  if (!(await compare({ ...context, print }))) return false;
  printer.end(output);
  host.out(output.stdout);
  return true;
}

/** `compare` resolves to true if it found differences. */
async function withExitCode(context: CommandContext, compare: Comparison): Promise<void> {
  const isDifferent = await compareAndFlush(context, compare).catch((error: unknown) => {
    throw toDiffError(error);
  });
  if (isDifferent) throw new SilentExit(EXIT_DIFFERENT);
}

export const diff: Command = async (context) => {
  await (context.flags.bool("exit-code")
    ? withExitCode(context, compareStates)
    : compareStates(context));
  return undefined;
};
