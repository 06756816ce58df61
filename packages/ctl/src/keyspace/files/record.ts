/**
 * The entries of a file of keys. The first one may name the prefix that the file covers; each other one is a
 * key. JSON and YAML have the same fields: text as text, other bytes in base64 under another name.
 */
import { hexId } from "../../printers/rows.ts";
import { textField } from "../../printers/key-text.ts";
import type { Fields } from "../../plain-json.ts";

export interface KeyRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** 0 for none. */
  readonly lease: bigint;
}

/** A key, with the line of the file on which its entry starts. */
export type PlacedRecord = KeyRecord & { readonly line: number };

export interface PrefixEntry {
  readonly line: number;
  readonly prefix: Uint8Array;
  /** True at the start of a YAML document, where another export may begin. */
  readonly startsDocument: boolean;
  /** True if it comes from `--prefix`, not from the file. */
  readonly isGiven?: true;
}

/** The output of the readers of all formats. `isPartial` says that the file omits keys of the range it lists. */
export type FileEntry = PlacedRecord | PrefixEntry | { readonly isPartial: true };

export function prefixFields(prefix: Uint8Array): Fields {
  return textField("prefix", prefix);
}

export function recordFields({ key, value, lease }: KeyRecord): Fields {
  const held = lease === 0n ? {} : { lease: hexId(lease) };
  return { ...textField("key", key), ...textField("value", value), ...held };
}
