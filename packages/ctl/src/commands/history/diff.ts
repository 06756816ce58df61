/** `diff`: compares keys between two points in time, two clusters or two snapshot files. */
import { isIP } from "node:net";
import { CONTEXT_NAME, contextsPath } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { chooseContexts, withContextConnectionFlags } from "../../contexts/choose-context.ts";
import { CREDENTIAL_FLAGS } from "../../contexts/credentials.ts";
import { leadsToCluster } from "../../contexts/leads-to-cluster.ts";
import { badArguments, commandError, CtlError, SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { prefixRange } from "../../input/key-range.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { textField } from "../../printers/format-key.ts";
import { readPages, type Store } from "../../keyspace/pages.ts";
import { withOffline } from "../../offline.ts";
import { type Difference, diffRanges } from "../../history/diff-ranges.ts";
import { openHistory } from "../../history/open-history.ts";
import { IncompleteRanges } from "../../history/incomplete-ranges.ts";
import { loadValueDiff, formatPatch } from "../../history/value-diff.ts";
import type { TimeSpec } from "@kvorum/proto/time";
import { versionFields } from "../../history/format-change.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { loadSecretWarning } from "../../session/secret-warning.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { openClient } from "../../session/session.ts";
import { optionalTimeFlag, parseTimeFlag } from "../shared/time-flag.ts";
import { type Context, readContexts } from "../../contexts/context-file.ts";
import { formatError } from "../../format-error.ts";
import type { Printer } from "../../printers/printer.ts";
import { Output } from "../../printers/output.ts";

type ChangeKind = "added" | "removed" | "changed";

/**
 * Returns the context that `--against` names, if any. A list, a value with a port or a scheme, an IP address and
 * `localhost` are always endpoints. A bare host name selects the context of that name if there is one.
 */
function findAgainstContext(
  endpoints: readonly string[],
  env: NodeJS.ProcessEnv,
): Context | undefined {
  const [name = ""] = endpoints;
  const isHost = name === "localhost" || isIP(name) !== 0;
  if (endpoints.length !== 1 || isHost || !CONTEXT_NAME.test(name)) return undefined;
  const path = contextsPath(env);
  return path === undefined ? undefined : readContexts(path)?.all.get(name);
}

function getChangeKind({ before, after }: Difference): ChangeKind {
  if (before === undefined) return "added";
  return after === undefined ? "removed" : "changed";
}

function json(difference: Difference, decoder: Decoder | undefined): unknown {
  return {
    change: getChangeKind(difference),
    ...textField("key", difference.key),
    ...versionFields(difference, decoder),
  };
}

/** Prints differences as they are found, and resolves to true if there are any. On a TTY, also prints their counts. */
async function printDifferences(
  { flags, io, print }: CommandContext,
  { format }: Printer,
  found: AsyncIterable<Difference> | Iterable<Difference>,
): Promise<boolean> {
  const decoder = await chooseDecoder(flags, { format, isDefault: true });
  const warnIfSecret = await loadSecretWarning({ flags, io }, format);
  const compare = await loadValueDiff(decoder);
  const counts = { added: 0, removed: 0, changed: 0 };
  for await (const difference of found) {
    warnIfSecret?.(difference.before?.value, difference.after?.value);
    counts[getChangeKind(difference)]++;
    await print({
      kind: "listing",
      lines: (style) => formatPatch(difference, compare, style),
      json: () => json(difference, decoder),
    });
  }
  const parts = Object.entries(counts).filter(([, count]) => count > 0);
  const text = parts.map(([kind, count]) => `${count} ${kind}`).join(", ");
  if (io.stderrIsTTY) io.err(`${text === "" ? "no difference" : text}\n`);
  return parts.length > 0;
}

async function diffFiles(context: CommandContext, before: string, after: string): Promise<boolean> {
  // Report an unknown format before an invalid file.
  const printer = await choosePrinter(context.path, context.flags);
  if (before === "-" && after === "-") throw badArguments("only one snapshot can come from stdin");
  const input = { io: context.io, flags: context.flags };
  const found = await withSnapshotFile({ ...input, path: before }, (first) =>
    withSnapshotFile({ ...input, path: after }, (second) =>
      withOffline((offline) => offline.compareSnapshots(first, second)),
    ),
  );
  return printDifferences(context, printer, found);
}

async function diffRevisions(context: CommandContext, prefix: string): Promise<boolean> {
  const { flags, io, session } = context;
  const [from, to] = [parseTimeFlag("from", flags.string("from")), optionalTimeFlag(flags, "to")];
  const store = await session();
  const range = prefixRange(prefix);
  const history = await openHistory(store, range);
  const stateAt = async (when: TimeSpec | undefined) => {
    const revision = when && (await history.resolve(when)).revision;
    const unknown = new IncompleteRanges(revision ?? Infinity);
    const pages =
      revision === undefined ? readPages(store, range) : history.pages(range, { revision });
    return { unknown, pages: unknown.track(pages) };
  };
  const [earlier, later] = [await stateAt(from), await stateAt(to)];
  async function* knownDifferences(): AsyncGenerator<Difference> {
    for await (const difference of diffRanges(earlier.pages, later.pages)) {
      const { key, before, after } = difference;
      const isUnknown =
        (!before && earlier.unknown.covers(key)) || (!after && later.unknown.covers(key));
      if (!isUnknown) yield difference;
    }
  }
  const differs = await printDifferences(context, store.printer, knownDifferences());
  const gap = earlier.unknown.warning ?? later.unknown.warning;
  if (gap === undefined) return differs;
  if (!differs) throw commandError(`${gap}; the other keys are identical`);
  io.err(`Warning: ${gap}, so differences may be missing\n`);
  return true;
}

/** Returns the credentials of the first cluster's context, unless the endpoints lead to that cluster too. */
async function findWithheld({ flags, io }: CommandContext, local: FlagValues): Promise<string[]> {
  const saved = CREDENTIAL_FLAGS.filter((name) => local.changed(name) && !flags.changed(name));
  const { applied } = chooseContexts(flags, io.env);
  if (applied === undefined || saved.length === 0) return [];
  const against = flags.strings("against");
  if (await leadsToCluster(against, applied, flags, io)) return [];
  io.err(
    `Warning: the credentials of context ${applied.name} are not sent to ${against.join()}; if it needs any, give --against a context\n`,
  );
  return saved;
}

/** A context supplies its own credentials. Endpoints get those from the command's flags and variables. */
async function openOther(command: CommandContext, local: FlagValues): Promise<Store["client"]> {
  const { io } = command;
  const prompt = "Password of the other cluster: ";
  const against = local.strings("against");
  const context = findAgainstContext(against, io.env);
  if (context !== undefined)
    return openClient(withContextConnectionFlags(local, context), io, prompt, context);
  const overrides = new Map<string, string | boolean | readonly string[]>([
    ["endpoints", against],
    ["discovery-srv", ""],
  ]);
  for (const name of await findWithheld(command, local)) overrides.set(name, "");
  // The certificate may have been the only reason for TLS.
  if (overrides.has("cert")) overrides.set("insecure-transport", false);
  return openClient(local.with(overrides), io, prompt);
}

async function diffClusters(context: CommandContext, prefix: string): Promise<boolean> {
  const { flags, session } = context;
  if (flags.strings("against").length === 0) {
    throw badArguments("--against is empty; specify a context name or endpoints");
  }
  const local = await session();
  using other = await openOther(context, local.flags);
  const remote: Store = { client: other, call: local.call };
  const range = prefixRange(prefix);
  return await printDifferences(
    context,
    local.printer,
    diffRanges(readPages(local, range), readPages(remote, range)),
  );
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

type CompareFn = (context: CommandContext) => Promise<boolean>;

function toDiffError(error: unknown): unknown {
  const isKnown = error instanceof CtlError || error instanceof SilentExit;
  if (isKnown && error.exitCode !== ExitCode.error) return error;
  if (error instanceof SilentExit) return new SilentExit(EXIT_ERROR);
  return new CtlError(EXIT_ERROR, formatError(error), { cause: error });
}

/**
 * Runs the comparison and flushes the printer. `run.ts` flushes `-o table` output only if the command returns, but
 * `--exit-code` throws when there are differences.
 */
async function compareAndFlush(context: CommandContext, compare: CompareFn): Promise<boolean> {
  const { path, flags, io } = context;
  const printer = await choosePrinter(path, flags);
  if (printer.end === undefined) return compare(context);
  const output = new Output(await io.loadStyle("stdout"), io.columns);
  const print: CommandContext["print"] = (report) => Promise.resolve(printer.print(report, output));
  if (!(await compare({ ...context, print }))) return false;
  printer.end(output);
  io.out(output.stdout);
  return true;
}

/** `compare` resolves to true if it found differences. */
async function withExitCode(context: CommandContext, compare: CompareFn): Promise<void> {
  const isDifferent = await compareAndFlush(context, compare).catch((error: unknown) => {
    throw toDiffError(error);
  });
  if (isDifferent) throw new SilentExit(EXIT_DIFFERENT);
}

export const diff: Command = async (context) => {
  await (context.flags.bool("exit-code")
    ? withExitCode(context, compareStates)
    : compareStates(context));
};
