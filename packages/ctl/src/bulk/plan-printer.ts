/**
 * Prints changes of keys alike in every command, before they are made (a dry run) or after. Text is printed batch by
 * batch, so that a million lines take no memory; other formats get all in one document.
 */
import type { CommandContext } from "../command.ts";
import type { Style } from "../host/style.ts";
import { shown, textField } from "../keyspace/key-text.ts";
import type { ValueDiff } from "../past/value-diff.ts";
import { colouredDiffLine } from "../past/value-text.ts";
import type { Format } from "../printers/printer.ts";
import type { Edit } from "./plan.ts";

type Shown = Edit & { readonly action: keyof typeof SIGNS };

type Fields = Readonly<Record<string, string>>;

interface PlanOptions {
  readonly print: CommandContext["print"];
  readonly format: Format;
  readonly isDryRun: boolean;
  /** Given if the values are to be shown. */
  readonly compare?: ValueDiff | undefined;
}

export interface PlanEnd {
  /** Keys that are as they should be. */
  readonly unchanged: number;
  /** The revision of the last change; 0 when nothing has been written. */
  readonly revision: number;
}

const SIGNS = { create: "+", change: "~", delete: "-" } as const;
const COLOURS = { create: "good", change: "strong", delete: "bad" } as const;
const ACTIONS = ["create", "change", "delete"] as const;

const isShown = (edit: Edit): edit is Shown => edit.action !== "keep";
const beforeOf = ({ action, previous }: Shown) => (action === "create" ? undefined : previous);
const afterOf = ({ action, value }: Shown) => (action === "delete" ? undefined : value);

function rowOf({ action = "", key, keyBase64 = "" }: Fields): string[] {
  return [action, shown(key === undefined ? Buffer.from(keyBase64, "base64") : Buffer.from(key))];
}

export class PlanPrinter {
  readonly #options: PlanOptions;
  readonly #counts = { create: 0, change: 0, delete: 0 };
  readonly #kept: Fields[] = [];

  constructor(options: PlanOptions) {
    this.#options = options;
  }

  async add(all: readonly Edit[]): Promise<void> {
    const edits = all.filter(isShown);
    for (const { action } of edits) this.#counts[action]++;
    const { print, format } = this.#options;
    if (format === "simple") {
      const lines = (style: Style): string[] => edits.flatMap((edit) => this.#lines(edit, style));
      if (edits.length > 0) await print({ kind: "listing", lines, json: () => undefined });
      return;
    }
    for (const edit of edits) this.#kept.push(this.#fields(edit));
  }

  /** Prints the sums, or the whole document. */
  end({ unchanged, revision }: PlanEnd): Promise<void> {
    const { create: created, change: changed, delete: deleted } = this.#counts;
    const { print, isDryRun } = this.#options;
    return print({
      kind: "listing",
      lines: () => [this.#summary(unchanged)],
      table: () => ({ header: ["action", "key"], rows: this.#kept.map(rowOf) }),
      json: () => ({
        ...(revision === 0 ? {} : { revision }),
        dryRun: isDryRun,
        created,
        changed,
        deleted,
        unchanged,
        changes: this.#kept,
      }),
    });
  }

  #lines(edit: Shown, style: Style): string[] {
    const { action, key } = edit;
    const diff = this.#options.compare?.(beforeOf(edit), afterOf(edit)) ?? [];
    return [
      style[COLOURS[action]](`${SIGNS[action]} ${shown(key)}`),
      ...diff.map((line) => `    ${colouredDiffLine(line, style)}`),
    ];
  }

  #fields(edit: Shown): Fields {
    const fields = { action: edit.action, ...textField("key", edit.key) };
    if (this.#options.compare === undefined) return fields;
    const [before, after] = [beforeOf(edit), afterOf(edit)];
    return {
      ...fields,
      ...(before && textField("before", before)),
      ...(after && textField("after", after)),
    };
  }

  /** "1 created, 2 deleted, 997 unchanged", or "1 to create, 2 to delete, 997 unchanged". */
  #summary(unchanged: number): string {
    const { isDryRun } = this.#options;
    const parts = ACTIONS.filter((action) => this.#counts[action] > 0).map((action) => {
      const verb = isDryRun ? `to ${action}` : `${action}d`;
      return `${this.#counts[action]} ${verb}`;
    });
    if (parts.length === 0) parts.push(isDryRun ? "nothing to change" : "nothing changed");
    return unchanged === 0 ? parts.join(", ") : `${parts.join(", ")}, ${unchanged} unchanged`;
  }
}
