/** Decodes JSON, the storage format of custom resources. */
import { DecodeError } from "@kvorum/proto";
import { parseJson } from "../plain-json.ts";
import { descend, finiteNumber, sortedMap, type Tree } from "./tree.ts";

const INTEGER = /^-?\d{1,20}$/;

function toTree(value: unknown, depth: number): Tree {
  if (typeof value === "number") return finiteNumber(value);
  if (typeof value !== "object" || value === null) return value as Tree;
  const toChild = (child: unknown): Tree => toTree(child, descend(depth));
  if (Array.isArray(value)) return value.map(toChild);
  return sortedMap(Object.entries(value).map(([name, child]) => [name, toChild(child)]));
}

export function decodeJson(bytes: Buffer, startDepth = 0): Tree {
  const value = parseJson(bytes.toString(), (text) =>
    INTEGER.test(text) ? BigInt(text) : Number(text),
  );
  if (value === undefined) throw new DecodeError("invalid JSON");
  return toTree(value, startDepth);
}
