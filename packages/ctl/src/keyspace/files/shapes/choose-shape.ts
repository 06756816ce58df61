/**
 * Detects the structure (shape) of a JSON or YAML file from its first fragment. Almost any input is a valid nested map,
 * so that shape is chosen last. Otherwise a typo in another format would write the wrong keys instead of causing an
 * error.
 */
import type { InputFormat } from "../formats.ts";
import { InputError } from "../input-error.ts";
import { findMember, KVS_FIELD, type Fragment } from "../syntax/tree.ts";
import { consulShape } from "./consul.ts";
import { exportedShape } from "./exported.ts";
import { detectDialect, LISTING_FIELDS, ListingShape } from "./listing.ts";
import { nestedMapShape } from "./nested-map.ts";
import { requirePrefix } from "./relative-keys.ts";
import { MAP_HINT, type Shape } from "./shape.ts";

export interface ReadOptions {
  /** The `--format` flag. If undefined, the format is detected. */
  readonly format?: InputFormat | undefined;
  /** The `--prefix` flag, which is prepended to the keys of nested maps and .env files. Other formats ignore it. */
  readonly prefix?: Uint8Array | undefined;
}

const ENTRY_FIELDS = /^(?:(?:key|value|prefix)(?:Base64)?|lease)$/i;
/** Top-level fields of error messages, of other commands' output, and of etcd v2 API responses. */
const RESPONSE_FIELDS = /^(?:error|errorCode|header|action)$/i;

function detectShape({ kind, node }: Fragment): "exported" | "listing" | "consul" | "map" {
  if (kind === "pair" || detectDialect(node) !== undefined) return "listing";
  if (node.kind !== "map") {
    if (kind === "item") return "exported";
    const message =
      'expected a list of entries ("- key: …"), JSON, a YAML map, or lines of NAME=value';
    throw new InputError(node.line, message);
  }
  const names = node.members.map(({ name }) => name);
  if (names.includes("flags") && names.includes("key")) return "consul";
  const isEntry = names.some((name) => ENTRY_FIELDS.test(name));
  if (kind === "item" || names.length === 0 || isEntry) return "exported";
  const isResponse = names.includes("header") || names.includes("revision");
  if (isResponse && names.every((name) => LISTING_FIELDS.has(name))) return "listing";
  if (findMember(node.members, KVS_FIELD)?.kind === "list") return "listing";
  if (!names.some((name) => RESPONSE_FIELDS.test(name)) && names[0] !== "revision") return "map";
  throw new InputError(
    node.line,
    `this looks like an error or the output of another command${MAP_HINT}`,
  );
}

export function chooseShape(first: Fragment, { format, prefix }: ReadOptions): Shape {
  const shouldDetect = format === undefined || ["jsonl", "json", "yaml"].includes(format);
  switch (shouldDetect ? detectShape(first) : format) {
    case "exported":
      return exportedShape();
    case "consul":
      return consulShape(format === "consul");
    case "map":
      return nestedMapShape(requirePrefix(prefix, "a nested map"));
    default:
      return new ListingShape(format);
  }
}
