/**
 * The entries of a key file. The first entry may declare the prefix that the file covers; an export repeats it in
 * the last, and every other entry is a key-value pair. JSON and YAML use the same fields: text is stored as is, and binary data as base64 in a separate
 * field.
 */
import { hexId } from "../../printers/table-data.ts";
import { textField } from "../../printers/format-key.ts";
import type { Fields } from "../../plain-json.ts";
import type { FormatName } from "./formats.ts";

export interface KeyRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** 0 if the key has no lease. */
  readonly lease: bigint;
}

/** A record with the line on which its entry starts. */
export type LocatedRecord = KeyRecord & { readonly line: number };

export interface PrefixEntry {
  readonly line: number;
  readonly prefix: Uint8Array;
  /** True at the start of a YAML document, where another export may begin. */
  readonly startsDocument: boolean;
  /** True if the prefix comes from `--prefix` rather than from the file. */
  readonly isFromFlag?: true;
}

/** The output of all format readers. `isPartial` means that the file omits keys of the range that it lists. */
export type FileEntry = LocatedRecord | PrefixEntry | { readonly isPartial: true };

/**
 * Returns the first or the last entry of an export. Both have the prefix, so that a filter which keeps one keeps the
 * other. YAML is valid wherever it is cut, so there the mark precedes the prefix.
 */
export function markFields(mark: "begin" | "end", prefix: Uint8Array, format: FormatName): Fields {
  const fields = textField("prefix", prefix);
  return format === "yaml" ? { export: mark, ...fields } : { ...fields, export: mark };
}

export function recordFields({ key, value, lease }: KeyRecord): Fields {
  const leaseField = lease === 0n ? {} : { lease: hexId(lease) };
  return { ...textField("key", key), ...textField("value", value), ...leaseField };
}
