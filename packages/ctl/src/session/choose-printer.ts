/** Selects the printer for `--write-out` or `--output`. */
import { badArguments, badFeature } from "../ctl-error.ts";
import { leafCommand, type CommandPath } from "../grammar/command-spec.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Printer } from "../printers/printer.ts";

/**
 * `flags` are those of the session, which also include ETCDCTL_WRITE_OUT. Throws CtlError for
 * an unknown format, so call this before reading any input files.
 */
export async function choosePrinter(
  path: CommandPath,
  cliFlags: FlagValues,
  flags: FlagValues = cliFlags,
): Promise<Printer> {
  // etcdutl has neither --output nor --hex.
  if (!cliFlags.has("output")) return loadPrinter(flags.string("write-out"));
  // `export` has its own --output flag, which names a file.
  const hasOwnOutputFlag = leafCommand(path).flags?.some(({ name }) => name === "output") === true;
  const output = hasOwnOutputFlag ? "" : cliFlags.string("output");
  if (output === "") return loadPrinter(flags.string("write-out"), flags.bool("hex"));
  if (cliFlags.isGiven("write-out")) {
    throw badArguments(
      "-w and -o are mutually exclusive: -w selects an etcdctl format, -o a kvorumctl format",
    );
  }
  return (await import("../printers/plain/plain-printer.ts")).loadPlainPrinter(output);
}

/** Loads only the requested format's printer. Throws CtlError for an unknown format. */
export async function loadPrinter(format: string, hex = false): Promise<Printer> {
  switch (format) {
    case "simple":
      return (await import("../printers/simple.ts")).createSimplePrinter(hex);
    case "fields":
      return (await import("../printers/fields.ts")).createFieldsPrinter(hex);
    case "json":
      return (await import("../printers/json.ts")).createJsonPrinter(hex);
    case "protobuf":
      return (await import("../printers/protobuf.ts")).createProtobufPrinter();
    case "table":
      return (await import("../printers/table.ts")).createTablePrinter();
    default:
      throw badFeature("unsupported output format");
  }
}
