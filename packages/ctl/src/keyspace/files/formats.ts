/**
 * The values of `--format`. This module is loaded at startup with the command tree, so it must have no static runtime
 * imports.
 */
import type { Fields } from "../../plain-json.ts";

/** The formats of `export`. */
export const FORMAT_NAMES = ["jsonl", "yaml"] as const;
export type FormatName = (typeof FORMAT_NAMES)[number];

/**
 * The formats of `import` and `apply`. "jsonl", "json" and "yaml" select only the syntax; the structure is still
 * detected. The others select the structure.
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
  readonly formatEntry: (fields: Fields) => string;
}

/** Loads the YAML library only if it is needed. */
export async function loadFormat(name: FormatName): Promise<OutputFormat> {
  if (name === "yaml") {
    return { formatEntry: (await import("../../printers/yaml-writer.ts")).formatYamlEntry };
  }
  const { toSafeJson } = await import("../../plain-json.ts");
  return { formatEntry: (fields) => `${toSafeJson(fields)}\n` };
}
