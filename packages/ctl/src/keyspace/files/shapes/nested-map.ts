/** Flattens nested maps: the path to a value, joined with "/", is its key. */
import { formatKey } from "../../../printers/format-key.ts";
import { InputError } from "@kvorum/proto/text";
import { ENTRY_BYTES_MAX, formatSizeLimit } from "../limits.ts";
import type { LocatedRecord } from "../record.ts";
import { compactJson, isNull, isScalar, type MapNode, type Node } from "../syntax/tree.ts";
import { relativeRecord } from "./relative-keys.ts";
import type { Shape } from "./shape.ts";

/** Returns the total length of all strings. With aliases, it can far exceed the file size. */
function expandedLength(node: Node): number {
  if (isScalar(node)) return node.text.length;
  if (node.kind === "list") return node.items.reduce((sum, item) => sum + expandedLength(item), 0);
  return node.members.reduce(
    (sum, { name, value }) => sum + name.length + expandedLength(value),
    0,
  );
}

/** A list or an empty map is stored as a single JSON value, so that order and empty maps are preserved. */
function serializeValue(node: Node, line: number): string {
  if (isScalar(node)) return node.text;
  if (expandedLength(node) <= ENTRY_BYTES_MAX) return compactJson(node);
  throw new InputError(line, `a list is larger than ${formatSizeLimit(ENTRY_BYTES_MAX)}; split it`);
}

function* flatten(prefix: Buffer, path: string, { members }: MapNode): Generator<LocatedRecord> {
  const names = new Set<string>();
  for (const { name, line, value } of members) {
    const invalid = (text: string): InputError =>
      new InputError(
        line,
        `${formatKey(Buffer.concat([prefix, Buffer.from(path + name)]))} ${text}`,
      );
    if (names.has(name)) throw invalid("is a duplicate key");
    names.add(name);
    if (isNull(value)) {
      throw invalid('is null, which cannot be stored; use "" or "null", or remove it');
    }
    if (value.kind === "map" && value.members.length > 0) {
      yield* flatten(prefix, `${path}${name}/`, value);
    } else yield relativeRecord(prefix, path + name, serializeValue(value, line), line);
  }
}

export function nestedMapShape(prefix: Buffer): Shape {
  let isFirst = true;
  return {
    *read({ kind, node }) {
      if (kind !== "document" || node.kind !== "map") {
        throw new InputError(
          node.line,
          'expected a map of names and values, such as "name: value"',
        );
      }
      // An empty map is often the output of a failed program, so like an empty file it declares no prefix.
      if (node.members.length === 0) return;
      if (isFirst) yield { line: node.line, prefix, startsDocument: false, isFromFlag: true };
      isFirst = false;
      yield* flatten(prefix, "", node);
    },
  };
}
