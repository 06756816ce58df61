/** Parses one key-value pair as printed by `etcdctl get -w json` or `kvorumctl get -o json|yaml`. */
import { isDeepStrictEqual } from "node:util";
import { attempt } from "@kvorum/proto";
import { DECODED_INPUT_MESSAGE } from "../../../kubernetes/decoded-text.ts";
import type { LocatedRecord } from "../record.ts";
import { compactJson, isScalar, type Node } from "../syntax/tree.ts";
import type { EntryFields } from "./entry-fields.ts";

const COMMON_FIELDS = ["key", "value", "lease", "version", "createRevision", "modRevision"];
const ETCDCTL_FIELDS: ReadonlySet<string> = new Set([
  ...COMMON_FIELDS,
  "create_revision",
  "mod_revision",
]);
const GET_FIELDS: ReadonlySet<string> = new Set([
  ...COMMON_FIELDS,
  "keyBase64",
  "valueBase64",
  "valueText",
  "kubernetes",
]);
const DECODED_FIELDS = ["valueObject", "valueEncrypted", "valueError"];

/** Keys and values are base64, even with `--hex`. An empty value is omitted. */
export function parseEtcdctlPair(fields: EntryFields): LocatedRecord {
  fields.allowOnly(ETCDCTL_FIELDS);
  const value = fields.has("value") ? fields.base64("value") : Buffer.alloc(0);
  return { line: fields.line, key: fields.base64("key"), value, lease: fields.integer("lease") };
}

function isSameJson(left: string, right: string): boolean {
  // YAML prints -0 as 0.
  const parse = (text: string): unknown =>
    JSON.parse(text, (_, value: unknown) => (value === 0 ? 0 : value));
  return attempt(() => isDeepStrictEqual(parse(left), parse(right))) ?? false;
}

/**
 * `get` prints a JSON value as nested JSON, which loses its whitespace and escapes. If `valueText` is present, it holds
 * the exact bytes.
 */
function parseEmbeddedValue(fields: EntryFields, value: Node): Buffer {
  const compact = compactJson(value);
  if (!fields.has("valueText")) return Buffer.from(compact);
  if (isSameJson(compact, fields.text("valueText"))) return fields.bytes("valueText");
  throw fields.error("value and valueText differ; remove the one that is out of date");
}

function parseValue(fields: EntryFields): Buffer {
  const value = fields.get("value");
  const valueFields = ["value", "valueBase64", "valueText"].filter((name) => fields.has(name));
  if (valueFields.length === 0) {
    throw fields.error(
      "value is missing, as with get --keys-only; list the keys with their values",
    );
  }
  if (valueFields.length === 1 && valueFields[0] === "valueText") return fields.bytes("valueText");
  if (value !== undefined && !isScalar(value) && !valueFields.includes("valueBase64")) {
    return parseEmbeddedValue(fields, value);
  }
  if (valueFields.includes("valueText")) {
    throw fields.error(`${valueFields[0]} and valueText are mutually exclusive`);
  }
  return fields.bytes("value");
}

export function parseGetPair(fields: EntryFields): LocatedRecord {
  if (DECODED_FIELDS.some((name) => fields.has(name))) throw fields.error(DECODED_INPUT_MESSAGE);
  fields.allowOnly(GET_FIELDS);
  return {
    line: fields.line,
    key: fields.bytes("key"),
    value: parseValue(fields),
    lease: fields.hexLease(),
  };
}
