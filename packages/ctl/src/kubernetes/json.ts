/** Decodes JSON, the storage format of custom resources. `JSON.parse` alone would round large integers. */
import { DecodeError } from "@kvorum/proto";
import { JsonText } from "../printers/plain/json-text.ts";
import { descend, finiteNumber, sortedMap, type Tree } from "./tree.ts";

const INTEGER = /^-?\d{1,20}$/;

function decodeScalar(token: string): Tree {
  if (INTEGER.test(token)) return BigInt(token);
  const value = JSON.parse(token) as Tree;
  return typeof value === "number" ? finiteNumber(value) : value;
}

export function decodeJson(bytes: Buffer, startDepth = 0): Tree {
  const tokens = JsonText.parse(bytes.toString("utf8"))?.tokens();
  // The parser's own message quotes the text, which may be a Secret.
  if (tokens === undefined) throw new DecodeError("invalid JSON");
  let position = 0;
  const readItems = <T>(end: string, readItem: () => T): T[] => {
    const items: T[] = [];
    while (tokens[position] !== end) {
      items.push(readItem());
      if (tokens[position] === ",") position++;
    }
    position++;
    return items;
  };
  const readMember = (depth: number): [string, Tree] => {
    const name = JSON.parse(tokens[position]!) as string;
    position += 2;
    return [name, read(depth)];
  };
  const read = (depth: number): Tree => {
    const token = tokens[position++]!;
    if (token === "[") return readItems("]", () => read(descend(depth)));
    if (token === "{") return sortedMap(readItems("}", () => readMember(descend(depth))));
    return decodeScalar(token);
  };
  return read(startDepth);
}
