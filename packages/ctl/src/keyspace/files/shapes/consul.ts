/** Reads the output of `consul kv export`. Consul folders are keys that end with "/", and are imported as such. */
import { InputError } from "@kvorum/proto/text";
import { isNull, isScalar } from "../syntax/tree.ts";
import { EntryFields } from "./entry-fields.ts";
import type { Shape } from "./shape.ts";

const FIELDS: ReadonlySet<string> = new Set(["key", "flags", "value", "namespace", "partition"]);

function checkFlags(fields: EntryFields): void {
  const flags = fields.get("flags");
  if (flags !== undefined && isScalar(flags) && flags.text === "0") return;
  const message =
    flags === undefined
      ? "this entry lacks the flags field of a Consul export; if its value is also base64, use --format consul"
      : "Consul flags cannot be stored; use --format consul to write the keys without them";
  throw new InputError(fields.line, message);
}

export function consulShape(isExplicit: boolean): Shape {
  return {
    read({ node }) {
      const fields = new EntryFields(node);
      fields.allowOnly(FIELDS);
      if (!isExplicit) checkFlags(fields);
      const valueNode = fields.get("value");
      const value =
        valueNode !== undefined && isNull(valueNode) ? Buffer.alloc(0) : fields.base64("value");
      return [{ line: fields.line, key: fields.bytes("key"), value, lease: 0n }];
    },
  };
}
