/** The names that `--format` takes. The command tree loads this module, so it imports no code. */
import type { Fields } from "../../plain-json.ts";

/** The formats of `export`. */
export const FORMAT_NAMES = ["jsonl", "yaml"] as const;
export type FormatName = (typeof FORMAT_NAMES)[number];

/**
 * The formats of `import` and `apply`. The first three fix only the syntax, and the content is still detected. The others
 * say what the content means, in JSON or YAML.
 */
export const INPUT_FORMATS = [
  "jsonl",
  "json",
  "yaml",
  "get",
  "etcdctl",
  "etcdctl-keys",
  "consul",
  "map",
  "env",
] as const;
export type InputFormat = (typeof INPUT_FORMATS)[number];

export interface OutputFormat {
  /** The text of one entry, with its last newline. */
  readonly write: (fields: Fields) => string;
}

/** Loads the YAML library only if it is needed. */
export async function loadFormat(name: FormatName): Promise<OutputFormat> {
  if (name === "yaml") return { write: (await import("../../printers/yaml-writer.ts")).yamlEntry };
  const { plainJson } = await import("../../plain-json.ts");
  return { write: (fields) => `${plainJson(fields)}\n` };
}
