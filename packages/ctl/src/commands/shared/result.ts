/** The output of the commands that change certificates or addresses. */
import type { CommandContext } from "../../command.ts";
import { badFeature } from "../../ctl-error.ts";
import type { Listing } from "../../report.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { withEnvironment } from "../../session/session.ts";

type Fields = Readonly<Record<string, string | boolean | null | readonly string[]>>;

export function resultReport(lines: readonly string[], fields: Fields): Listing {
  const cells = Object.values(fields).map((value) => [value ?? ""].flat().join(", "));
  return {
    kind: "listing",
    lines: () => lines,
    table: () => ({ header: Object.keys(fields), rows: [cells] }),
    json: () => fields,
  };
}

/** Rejects a format that cannot print the result, so that a command does not fail after it has made its change. */
export async function checkOutputFormat({ path, flags, io }: CommandContext): Promise<void> {
  const { format } = await choosePrinter(path, flags, withEnvironment(path, flags, io));
  const name = flags.string("output") || format;
  if (!["fields", "protobuf", "raw"].includes(name)) return;
  throw badFeature(`${name} not supported as output format; use -o json, yaml or table`);
}
