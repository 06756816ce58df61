/** Reads the output of `kvorumctl export`. */
import { EntryFields } from "./entry-fields.ts";
import { MAP_HINT, type Shape } from "./shape.ts";

const KEY_FIELDS = ["key", "keyBase64", "value", "valueBase64", "lease"];
const PREFIX_FIELDS = ["prefix", "prefixBase64"];
const ALLOWED_FIELDS = { key: new Set(KEY_FIELDS), prefix: new Set(PREFIX_FIELDS) };

export function exportedShape(): Shape {
  let isFirst = true;
  return {
    read(fragment) {
      const fields = new EntryFields(fragment.node, fragment.kind === "item");
      const { line } = fields;
      if (fragment.kind === "pair") throw fields.error('unknown field "kvs"');
      const mayBeMap =
        isFirst && fragment.kind === "document" && !(fields.has("key") && fields.has("value"));
      isFirst = false;
      const isPrefix = PREFIX_FIELDS.some((name) => fields.has(name));
      fields.allowOnly(
        isPrefix ? ALLOWED_FIELDS.prefix : ALLOWED_FIELDS.key,
        mayBeMap ? MAP_HINT : "",
      );
      if (isPrefix) {
        const startsDocument = fragment.kind === "item" && fragment.startsDocument;
        return [{ line, prefix: fields.bytes("prefix"), startsDocument }];
      }
      return [
        { line, key: fields.bytes("key"), value: fields.bytes("value"), lease: fields.hexLease() },
      ];
    },
  };
}
