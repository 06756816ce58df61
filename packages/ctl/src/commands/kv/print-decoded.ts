/** `get --decode`. */
import type { CommandContext } from "../../command.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import { getDocument } from "../../printers/plain/key-documents.ts";
import type { Format } from "../../printers/printer.ts";
import type { ReportOf } from "../../report.ts";
import { decodedDocument } from "../shared/decoded-documents.ts";

export async function printDecoded(
  { print }: CommandContext,
  report: ReportOf<"get">,
  decoder: Decoder,
  format: Format,
): Promise<void> {
  if (format !== "simple") {
    const decode = (key: Uint8Array, value: Uint8Array) =>
      decoder.decode(key, value)?.fields("value");
    const json = (): unknown => getDocument(report, decode).fields;
    return print({ kind: "listing", lines: () => [], json });
  }
  for (const [i, kv] of report.response.kvs.entries()) {
    await print({
      kind: "listing",
      lines: (style) => [...(i === 0 ? [] : ["---"]), ...decodedDocument(kv, decoder, style)],
      json: () => undefined,
    });
  }
}
