/** The reports of the backup and restore commands. */
import { formatTimestamp } from "@kvorum/proto/time";
import type { CommandContext } from "../../command.ts";
import { Output } from "../../printers/output.ts";
import type { Printer } from "../../printers/printer.ts";
import type { Listing } from "../../report.ts";
import { choosePrinter } from "../../session/choose-printer.ts";

export type ResultFields = Readonly<
  Record<string, string | number | boolean | null | readonly string[]>
>;

export function resultListing(lines: readonly string[], fields: ResultFields): Listing {
  return {
    kind: "listing",
    lines: () => lines,
    table: () => ({
      header: ["field", "value"],
      rows: Object.entries(fields).map(([name, value]) => [name, String(value ?? "-")]),
    }),
    json: () => fields,
  };
}

/** Throws if the output format cannot print the result, so that the command fails before it does any work. */
export async function checkFormat(
  { path, flags }: CommandContext,
  printer?: Printer,
): Promise<void> {
  // An --output printer supports every listing, and may keep state between reports.
  const chosen = printer ?? (await choosePrinter(path, flags));
  if (chosen.isStructured !== true) chosen.print(resultListing([], {}), new Output());
}

/** Formats "revision 7 (2026-12-21 14:00:03.250)". `--to` accepts either part. A time of 0 is unknown. */
export function formatPoint(revision: number, timeMs: number): string {
  return `revision ${revision}${timeMs === 0 ? "" : ` (${formatTimestamp(timeMs)})`}`;
}
