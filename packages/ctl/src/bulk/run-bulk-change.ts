/**
 * The shared flow of commands that change many keys: plan, validate, preview or confirm, write with guards,
 * report. A dry run follows the same flow up to the first write. Nothing is printed while keys are written,
 * so that a slow or closed stdout cannot stop a change halfway.
 */
import { Backoff, isTransient } from "@kvorum/proto";
import type { CommandContext } from "../command.ts";
import { badArguments, CtlError, SilentExit } from "../ctl-error.ts";
import { formatError } from "../format-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { type ProgressBar, withProgressBar } from "../io/progress.ts";
import { trapSignals } from "../io/signals.ts";
import { confirmDeletion } from "../io/confirm.ts";
import { formatKeyCount } from "../printers/format-key.ts";
import { readHeader, retryOnCompaction, type Store } from "../keyspace/pages.ts";
import { Output } from "../printers/output.ts";
import type { Report } from "../report.ts";
import { chooseDecoder, DECODE_FLAG_NAMES } from "../session/choose-decoder.ts";
import { choosePrinter } from "../session/choose-printer.ts";
import { ConcurrentModificationError } from "./guarded-writer.ts";
import { Plan } from "./plan.ts";
import { planReport, printPlan } from "./print-plan.ts";
import { checkPermissions, checkSize } from "./preflight.ts";
import { writePlan } from "./write-plan.ts";
import type { Io } from "../io/io.ts";
import { type BackoffOptions, withBackoff } from "../keyspace/back-off.ts";
import { checkProtections } from "./protections.ts";
import { pause } from "../io/pause.ts";
import { OPERATIONS_MAX } from "./txn-size.ts";
import { findUndoHint, formatUndoHint, type UndoScope, type UndoHint } from "./undo-hint.ts";

export interface BulkChange {
  /** Builds the plan and must not write. It is called again with a new plan if its read revision is compacted. */
  readonly plan: (plan: Plan, store: Store, bar: ProgressBar) => Promise<void>;
  /** True if the deleted values are preserved under other keys, so no confirmation is needed. */
  readonly isMove?: boolean;
  /** Returns advice on how to finish after an interruption. Default: run the command again. */
  readonly resumeHint?: () => string;
  /** Returns the report to print instead of the list of changes. Not used in a dry run. */
  readonly summary?: (totals: Totals) => Report;
  /** If set, a change that is written reports the command that reverts it. */
  readonly undo?: UndoScope | undefined;
}

export interface Totals {
  readonly changes: number;
  readonly unchanged: number;
  /** The revision of the last change; 0 if there was none. */
  readonly revision: number;
  readonly undoHint?: UndoHint | undefined;
  /** See `SkippedKeys.fields`. */
  readonly skipped?: object | undefined;
}

/** Rejects `--diff` without `--dry-run`, because a user could mistake the real run for a preview. */
export function checkPreviewFlags({ flags }: CommandContext): void {
  if (flags.bool("diff") && !flags.bool("dry-run")) {
    throw badArguments("--diff requires --dry-run");
  }
  const decodeFlag = DECODE_FLAG_NAMES.find((name) => flags.bool(name));
  if (decodeFlag !== undefined && !flags.bool("diff")) {
    throw badArguments(`--${decodeFlag} requires --dry-run --diff`);
  }
}

export async function runBulkChange(context: CommandContext, change: BulkChange): Promise<void> {
  const { flags, io } = context;
  const session = await context.session();
  const retrying = withRetries(session);
  const backoff = { patienceMs: BACKOFF_PATIENCE_MS, onWait: backoffNotice(io) };
  const store = withBackoff(retrying, backoff);
  const isDryRun = flags.bool("dry-run");
  if (!isDryRun) await checkOutputFormat(context, change);
  const { format } = session.printer;
  const decoder = await chooseDecoder(flags, { format, isDefault: flags.bool("diff") });
  let plan = new Plan();
  try {
    await withProgressBar(io, { title: "Comparing", unit: "keys" }, (bar) =>
      retryOnCompaction(async () => {
        await plan.close();
        plan = new Plan(flags.bool("diff"));
        await change.plan(plan, store, bar);
      }),
    );
    if (isDryRun) {
      // The probe never writes, so it bypasses the write guard of a read-only context.
      const client = session.createExtraClient({ guard: undefined });
      await checkSize(withBackoff({ ...session, client }, backoff), plan);
      await printPlan(context, plan, { decoder });
      return await checkProtections(store, plan);
    }
    if (plan.length > 0) await session.checkWritable();
    await checkSize(store, plan);
    await checkPermissions(store, plan);
    await checkProtections(store, plan);
    const isConfirmed = flags.bool("yes") || change.isMove === true;
    if (!isConfirmed) await confirmDeletion(io, plan.counts.delete);
    await write(context, change, { plan, store: retrying, backoff });
  } finally {
    await plan.close();
  }
}

/** A change that stops halfway is worse than a slow one, and the user can interrupt the wait. */
const BACKOFF_PATIENCE_MS = 300_000;

function backoffNotice(io: Io): () => void {
  let isPrinted = false;
  return () => {
    if (!isPrinted) io.err("The cluster responds with too many requests; slowing down\n");
    isPrinted = true;
  };
}

/** Fails before any write if the output format cannot render the result. */
async function checkOutputFormat(
  context: CommandContext,
  { summary, undo }: BulkChange,
): Promise<void> {
  const { path, flags, session } = context;
  const printer = await choosePrinter(path, flags, (await session()).flags);
  const written = { revision: 1, undoHint: undo && { previousRevision: 1, undoCommand: "" } };
  const sample =
    summary?.({ changes: 1, unchanged: 0, ...written }) ?? planReport(new Plan(), written, []);
  printer.print(sample, new Output());
}

async function write(
  context: CommandContext,
  { summary, undo, resumeHint = () => "run the command again" }: BulkChange,
  { plan, store, backoff }: { plan: Plan; store: Store; backoff: BackoffOptions },
): Promise<void> {
  const { io, print } = context;
  io.ignoreClosedPipes?.();
  const previous =
    undo &&
    plan.bounds &&
    (await readHeader(withBackoff(store, backoff), plan.bounds.first)).revision;
  // A process that is killed between two transactions prints nothing more.
  if (undo?.isAlwaysPrinted === true && plan.length > OPERATIONS_MAX) {
    io.err(`The keys' current state is revision ${previous}\n`);
  }
  const interruption = trapSignals();
  const { signal } = interruption;
  // A second signal terminates the process immediately.
  void interruption.interrupted.then(() => interruption.release());
  const outcome = await withProgressBar(io, { title: "Writing", unit: "keys" }, (bar) =>
    writePlan(withBackoff(store, { ...backoff, signal }), plan, {
      signal,
      onProgress: (count) => bar.advance(count, plan.length),
    }),
  );
  interruption.release();
  const { count, revision, failure, isUncertain } = outcome;
  const undoHint =
    previous === undefined ? undefined : findUndoHint(plan, undo!, previous, outcome);
  const skipped = plan.skipped?.fields;
  const totals = { changes: count, unchanged: plan.unchanged, revision, undoHint, skipped };
  try {
    if (summary === undefined)
      await printPlan(context, plan, { outcome: { ...outcome, undoHint } });
    else if (!failure) await print(summary(totals));
  } finally {
    const hasReplaced = plan.counts.change + plan.counts.delete > 0;
    const isOfInterest =
      hasReplaced && (failure !== undefined || (io.stderrIsTTY && io.isQuiet !== true));
    if (undoHint !== undefined && (undo!.isAlwaysPrinted === true || isOfInterest)) {
      for (const line of formatUndoHint(undoHint, outcome)) io.err(`${line}\n`);
    }
  }
  const error =
    failure &&
    partialWriteError(failure.error, { count, total: plan.length, isUncertain, resumeHint });
  if (signal.aborted) {
    if (error !== undefined) io.err(`Error: ${formatError(error)}\n`);
    await io.flush();
    // A shell aborts its script only if the command was terminated by the signal itself.
    process.kill(process.pid, signal.reason as NodeJS.Signals);
    // `kvorumctl shell` survives the signal.
    throw new SilentExit(ExitCode.interrupted);
  }
  if (error !== undefined) throw error;
}

/** Adds to the cause of a failed write how much was changed, and how to finish. */
export function partialWriteError(
  error: unknown,
  {
    count,
    total,
    isUncertain,
    resumeHint,
  }: { count: number; isUncertain: boolean; total: number; resumeHint: () => string },
): CtlError {
  const isConflict = error instanceof ConcurrentModificationError;
  const isSignal = typeof error === "string";
  const reason = isSignal ? "interrupted" : isConflict ? error.reason : formatError(error);
  const done = `${count} of ${formatKeyCount(total)} changed`;
  const state = isUncertain ? `at least ${done}` : count === 0 ? "nothing was changed" : done;
  const code = isSignal ? ExitCode.interrupted : ExitCode.error;
  return new CtlError(code, `${reason}; ${state}; ${resumeHint()}`, { cause: error });
}

const RETRY_BACKOFF = new Backoff(250, 2000);
const RETRIES_MAX = 3;

/**
 * Returns a store that retries RPCs after a leader election or a single member failure. Use
 * it only for reads and guarded writes. Nothing is retried until the cluster has responded once.
 */
function withRetries({ client, call }: Store): Store {
  let hasResponded = false;
  return {
    client,
    call: async (send) => {
      for (let attempt = 0; ; attempt++) {
        try {
          const response = await call(send);
          hasResponded = true;
          return response;
        } catch (error) {
          if (!hasResponded || attempt === RETRIES_MAX || !isTransient(error)) throw error;
          // Each delay is doubled twice, so that the few retries outlast an election.
          await pause(RETRY_BACKOFF.delayMs(2 * attempt));
        }
      }
    },
  };
}
