/** The data model of decoded objects. Maps keep any key, including `__proto__`, and bigints keep every int64. */
import { DecodeError } from "@kvorum/proto";

export type Tree = null | boolean | number | bigint | string | Tree[] | TreeMap;
export type TreeMap = Map<string, Tree>;

/** Deeper than the schema of any real CustomResourceDefinition, and shallow enough for recursive printers. */
const DEPTH_MAX = 200;

/** Returns the depth of a child of the node at `depth`. */
export function descend(depth: number): number {
  if (depth >= DEPTH_MAX) throw new DecodeError(`it is nested more than ${DEPTH_MAX} levels deep`);
  return depth + 1;
}

/** Sorts the keys, as kubectl does. */
export function sortedMap(entries: Iterable<readonly [string, Tree]>): TreeMap {
  return new Map([...entries].sort(([a], [b]) => (a < b ? -1 : Number(a > b))));
}

export function finiteNumber(value: number): number {
  if (!Number.isFinite(value)) throw new DecodeError("a number is out of range");
  return value;
}

export function getMap(tree: Tree | undefined, name: string): TreeMap | undefined {
  const value = tree instanceof Map ? tree.get(name) : undefined;
  return value instanceof Map ? value : undefined;
}

/** Returns an empty string if the field is absent or has another type. */
export function getString(tree: Tree | undefined, name: string): string {
  const value = tree instanceof Map ? tree.get(name) : undefined;
  return typeof value === "string" ? value : "";
}

export function treeToJson(tree: Tree): string {
  if (typeof tree === "bigint") return String(tree);
  if (Array.isArray(tree)) return `[${tree.map(treeToJson).join(",")}]`;
  if (!(tree instanceof Map)) return JSON.stringify(tree);
  const members = [...tree].map(([name, value]) => `${JSON.stringify(name)}:${treeToJson(value)}`);
  return `{${members.join(",")}}`;
}
