/**
 * Prints a plan's changes in the same format for every command, as a dry run or after they are applied. Text,
 * JSON and YAML are streamed in batches, so memory use does not grow with the plan. Tables and templates need
 * all changes in memory.
 */
import type { CommandContext } from "../command.ts";
import type { Style } from "../io/style.ts";
import type { Decoder } from "../kubernetes/decoder.ts";
import type { Fields } from "../plain-json.ts";
import { formatKey, textField } from "../printers/format-key.ts";
import { loadValueDiff, type ValueDiff } from "../history/value-diff.ts";
import { colorizeDiffLine } from "../history/format-value.ts";
import { printStreamed } from "../printers/print-streamed.ts";
import { loadSecretWarning } from "../session/secret-warning.ts";
import type { Listing } from "../report.ts";
import type { Edit, Plan } from "./plan.ts";
import type { UndoHint } from "./undo-hint.ts";
import type { WriteOutcome } from "./write-plan.ts";

type VisibleEdit = Edit & { readonly action: keyof typeof SIGNS };

interface Written {
  /** The revision of the last change; 0 if there was none. */
  readonly revision: number;
  readonly undoHint?: UndoHint | undefined;
}

const SIGNS = { create: "+", change: "~", delete: "-" } as const;
const COLORS = { create: "good", change: "strong", delete: "bad" } as const;
const ACTIONS = ["create", "change", "delete"] as const;

const isVisible = (edit: Edit): edit is VisibleEdit => edit.action !== "keep";
const valueBefore = ({ action, previous }: VisibleEdit) =>
  action === "create" ? undefined : previous;
const valueAfter = ({ action, value }: VisibleEdit) => (action === "delete" ? undefined : value);

function formatEdit(edit: VisibleEdit, diffValues: ValueDiff | undefined, style: Style): string[] {
  const { action, key } = edit;
  const diff = diffValues?.(key, valueBefore(edit), valueAfter(edit)) ?? [];
  const isLeaseOnly = diffValues !== undefined && action === "change" && diff.length === 0;
  return [
    style[COLORS[action]](`${SIGNS[action]} ${formatKey(key)}`),
    ...diff.map((line) => `    ${colorizeDiffLine(line, style)}`),
    ...(isLeaseOnly ? ["    the value stays, and the lease changes"] : []),
  ];
}

function toFields(edit: VisibleEdit, hasValues: boolean, decoder: Decoder | undefined): Fields {
  const [before, after] = hasValues ? [valueBefore(edit), valueAfter(edit)] : [];
  const [old, now] = decoder?.decodeChange(edit.key, before, after) ?? [];
  return {
    action: edit.action,
    ...textField("key", edit.key),
    ...(before && (old?.fields("before") ?? textField("before", before))),
    ...(after && (now?.fields("after") ?? textField("after", after))),
  };
}

function toRow(fields: Fields): string[] {
  const { action = "", key, keyBase64 = "" } = fields as Readonly<Record<string, string>>;
  return [
    action,
    formatKey(key === undefined ? Buffer.from(keyBase64, "base64") : Buffer.from(key)),
  ];
}

/** "1 created, 2 deleted, 997 unchanged", or "1 to create, 2 to delete, 997 unchanged". */
function formatSummary({ counts, unchanged, skipped }: Plan, isDryRun: boolean): string {
  const parts = ACTIONS.filter((action) => counts[action] > 0).map(
    (action) => `${counts[action]} ${isDryRun ? `to ${action}` : `${action}d`}`,
  );
  if (parts.length === 0) parts.push(isDryRun ? "nothing to change" : "nothing changed");
  if (unchanged > 0) parts.push(`${unchanged} unchanged`);
  if (skipped?.newer.count) parts.push(`${skipped.newer.count} newer kept`);
  if (skipped?.liveLease.count) parts.push(`${skipped.liveLease.count} skipped (live lease)`);
  return parts.join(", ");
}

/** `written` is undefined in a dry run. */
function getTotals({ counts, unchanged, skipped }: Plan, written: Written | undefined) {
  const skippedFields = skipped?.fields;
  return {
    ...(written?.revision ? { revision: written.revision } : {}),
    dryRun: written === undefined,
    created: counts.create,
    changed: counts.change,
    deleted: counts.delete,
    unchanged,
    ...(skippedFields && { skipped: skippedFields }),
    ...written?.undoHint,
  };
}

export function planReport(
  plan: Plan,
  written: Written | undefined,
  changes: readonly Fields[],
): Listing {
  return {
    kind: "listing",
    lines: () => [formatSummary(plan, written === undefined)],
    table: () => ({ header: ["action", "key"], rows: changes.map(toRow) }),
    json: () => ({ ...getTotals(plan, written), changes }),
  };
}

async function* visibleEditBatches(
  plan: Plan,
  applied: Uint8Array | undefined,
): AsyncGenerator<VisibleEdit[]> {
  let index = 0;
  for await (const changes of plan.changes()) {
    yield changes
      .filter(() => applied?.[index++] !== 0)
      .flat()
      .filter(isVisible);
  }
}

async function* fieldBatches(
  context: CommandContext,
  plan: Plan,
  decoder: Decoder | undefined,
): AsyncGenerator<Fields[]> {
  const showsValues = plan.keepsPrevious && context.flags.string("output") !== "table";
  const warnIfSecret = showsValues ? await loadSecretWarning(context, "json") : undefined;
  for await (const edits of visibleEditBatches(plan, undefined)) {
    for (const edit of edits) warnIfSecret?.(valueBefore(edit), valueAfter(edit));
    yield edits.map((edit) => toFields(edit, plan.keepsPrevious, decoder));
  }
}

async function printDocument(
  context: CommandContext,
  plan: Plan,
  written: Written | undefined,
  decoder: Decoder | undefined,
): Promise<void> {
  const { flags, io, print, session } = context;
  const output = flags.string("output");
  const format = output || (await session()).printer.format;
  // On a terminal, `--output json` is indented.
  const isIndented = output === "json" && io.columns !== undefined;
  if (format === "yaml" || (format === "json" && !isIndented)) {
    const head = getTotals(plan, written);
    return printStreamed(io, format, {
      head,
      name: "changes",
      batches: fieldBatches(context, plan, decoder),
    });
  }
  const batches = await Array.fromAsync(fieldBatches(context, plan, decoder));
  return print(planReport(plan, written, batches.flat()));
}

/** Prints a dry run if `outcome` is undefined. After a failure, only the text format lists the applied changes. */
export async function printPlan(
  context: CommandContext,
  plan: Plan,
  {
    outcome,
    decoder,
  }: { readonly outcome?: WriteOutcome & Written; readonly decoder?: Decoder | undefined },
): Promise<void> {
  const { print, session } = context;
  const isComplete = outcome?.failure === undefined;
  if ((await session()).printer.format !== "simple") {
    if (isComplete) await printDocument(context, plan, outcome, decoder);
    return;
  }
  const diffValues = plan.keepsPrevious ? await loadValueDiff(decoder) : undefined;
  for await (const edits of visibleEditBatches(plan, outcome?.applied)) {
    const lines = (style: Style): string[] =>
      edits.flatMap((edit) => formatEdit(edit, diffValues, style));
    await print({ kind: "listing", lines, json: () => undefined });
  }
  if (isComplete) await print(planReport(plan, outcome, []));
}
