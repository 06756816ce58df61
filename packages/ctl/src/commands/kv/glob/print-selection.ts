/** Prints a result in batches, with the output that one response would have. Only a table repeats its header. */
import type { CommandContext } from "../../../command.ts";
import type { Decoder } from "../../../kubernetes/decoder.ts";
import { Output } from "../../../printers/output.ts";
import type { Printer } from "../../../printers/printer.ts";
import type { Report, ReportOf } from "../../../report.ts";
import { printDecoded } from "../print-decoded.ts";
import type { GlobSelection } from "./glob-selection.ts";

/** Locates the list of pairs in a document, so that the documents of several batches can be joined. */
interface ListSyntax {
  readonly start: (text: string) => number;
  readonly end: (text: string) => number;
  readonly separator: string;
}

const LIST_SYNTAX: Readonly<Record<string, ListSyntax>> = {
  json: {
    start: (text) => text.indexOf("[") + 1,
    end: (text) => text.slice(0, text.lastIndexOf("]")).trimEnd().length,
    separator: ",",
  },
  yaml: { start: (text) => text.search(/^ *- /m), end: (text) => text.length, separator: "" },
  fields: {
    start: (text) => text.indexOf('"Key"'),
    end: (text) => text.lastIndexOf('"More"'),
    separator: "",
  },
};

export async function printSelection(
  context: CommandContext,
  selection: GlobSelection,
  summary: ReportOf<"get">,
  { printer, decoder }: { readonly printer: Printer; readonly decoder: Decoder | undefined },
): Promise<void> {
  const { flags, io } = context;
  const format = flags.string("output") || printer.format;
  const syntax = LIST_SYNTAX[format];
  for await (const { kvs, isFirst, isLast } of selection.batches()) {
    const print = async (report: Report): Promise<void> => {
      if (syntax === undefined || (isFirst && isLast)) return context.print(report);
      const isEscaped = printer.isStructured === true || io.columns !== undefined;
      const output = new Output(undefined, io.columns, isEscaped);
      printer.print(report, output);
      const text = output.stdout.toString();
      const part = text.slice(
        isFirst ? 0 : syntax.start(text),
        isLast ? undefined : syntax.end(text),
      );
      io.out(Buffer.from(isLast ? part : part + syntax.separator));
      return io.flush();
    };
    // Concatenated protobuf messages are one message, which should have each of the other fields once.
    const response = {
      ...summary.response,
      kvs,
      ...(format === "protobuf" && !isFirst && { header: undefined }),
      ...(format === "protobuf" && !isLast && { more: false, count: 0 }),
    };
    const report = { ...summary, response };
    if (decoder !== undefined && format === "simple" && !isFirst) io.out("---\n");
    await (decoder
      ? printDecoded({ ...context, print }, report, decoder, printer.format)
      : print(report));
  }
}
