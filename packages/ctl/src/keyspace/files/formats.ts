/** The values of `--format`. The command tree loads this module, so it must not import code. */
import type { Fields } from "../../plain-json.ts";

/** The formats of `export`. */
export const FORMAT_NAMES = ["jsonl", "yaml"] as const;
export type FormatName = (typeof FORMAT_NAMES)[number];

/**
 * The formats of `import` and `apply`. The first three select only the syntax, and the structure is still
 * detected. The others select the structure, in JSON or YAML.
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
  /** Formats one entry, including the trailing newline. */
  readonly write: (fields: Fields) => string;
}

/** Loads the YAML library only if it is needed. */
export async function loadFormat(name: FormatName): Promise<OutputFormat> {
  if (name === "yaml") return { write: (await import("../../printers/yaml-writer.ts")).yamlEntry };
  const { plainJson } = await import("../../plain-json.ts");
  return { write: (fields) => `${plainJson(fields)}\n` };
}
