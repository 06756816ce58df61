/** Text diffs mask Kubernetes' Secrets by default, whereas the structured formats of the same commands print them. */
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import type { Format } from "../printers/printer.ts";

const WARNING =
  "Warning: this format shows the data of Kubernetes Secrets; add --decode to mask it, or --decode=false to omit this warning\n";

export type SecretWarning = (...values: (Uint8Array | undefined)[]) => void;

/** Returns a function that warns about the first Secret that it is given, or undefined if no warning is due. */
export async function loadSecretWarning(
  { flags, io }: { readonly flags: FlagValues; readonly io: Io },
  format: Format,
): Promise<SecretWarning | undefined> {
  if (format === "simple" || !io.stderrIsTTY || flags.changed("decode")) return undefined;
  const { isStoredSecret } = await import("../kubernetes/stored-object.ts");
  let hasWarned = false;
  return (...values) => {
    if (hasWarned || !values.some((value) => value !== undefined && isStoredSecret(value))) return;
    hasWarned = true;
    io.err(WARNING);
  };
}
