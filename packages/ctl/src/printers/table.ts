/** The table format. It supports only reports that consist of rows. */
import { drawTable } from "./draw-table.ts";
import { unsupportedFormatError, type Printer, SIMPLE_ONLY } from "./printer.ts";
import { reportRows } from "./table-data.ts";

export function createTablePrinter(): Printer {
  return {
    format: "table",
    print(report, output) {
      const rows = reportRows(report);
      if (rows !== undefined) drawTable(rows, output);
      else if (!SIMPLE_ONLY.has(report.kind)) throw unsupportedFormatError("table");
    },
  };
}
