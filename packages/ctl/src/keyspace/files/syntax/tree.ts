/**
 * The syntax tree of the JSON and YAML parsers. Unlike JavaScript values, it preserves number literals,
 * duplicate keys and line numbers.
 */
import { InputError, isJsonLiteral, type JsonMember, MISSING_SPACE } from "@kvorum/proto/text";
import { formatCount, DEPTH_MAX, ENTRY_KEYS_MAX } from "../limits.ts";

export interface ScalarNode {
  /** "literal" is a JSON number, boolean or null; "plain" is an unquoted YAML scalar. */
  readonly kind: "string" | "literal" | "plain";
  readonly line: number;
  readonly text: string;
}

export interface ListNode {
  readonly kind: "list";
  readonly line: number;
  readonly items: readonly Node[];
}

export interface MapMember {
  readonly name: string;
  readonly line: number;
  readonly value: Node;
}

export interface MapNode {
  readonly kind: "map";
  readonly line: number;
  readonly members: readonly MapMember[];
}

export type Node = ScalarNode | ListNode | MapNode;

/** The field that holds the key-value pairs in the output of `kvorumctl get` and `etcdctl get`. */
export const KVS_FIELD = "kvs";

/**
 * A part of the input that is parsed as a unit. Top-level lists and `kvs` lists grow with the number of keys, so they
 * are streamed item by item.
 */
export type Fragment =
  /** An item of a top-level list. */
  | { readonly kind: "item"; readonly node: Node; readonly startsDocument: boolean }
  /** An item of the list `kvs` in a top-level map, with the members that precede the list. */
  | { readonly kind: "pair"; readonly node: Node; readonly head: readonly MapMember[] }
  /**
   * Any other top-level value. A map with a `kvs` list is yielded after the list's items, with an empty placeholder
   * list.
   */
  | { readonly kind: "document"; readonly node: Node };

export const kvsPlaceholder = (line: number): JsonMember => ({
  name: KVS_FIELD,
  line,
  value: { kind: "list", line, items: [] },
});

export const isScalar = (node: Node): node is ScalarNode => "text" in node;

export const findMember = (members: readonly MapMember[], memberName: string): Node | undefined =>
  members.find(({ name }) => name === memberName)?.value;

export function isNull(node: Node): boolean {
  return isScalar(node) && node.kind !== "string" && /^(?:null|Null|NULL|~)$/.test(node.text);
}

/** Returns a remedy to append to a message if the node is text such as `name:value`, which YAML reads as a string. */
export const missingSpaceHint = (node: Node): string =>
  isScalar(node) && /^[\p{L}_][\p{L}\d_.-]*:(?!\/\/|\\)\S/u.test(node.text)
    ? `; ${MISSING_SPACE}`
    : "";

/**
 * Serializes to JSON without whitespace, preserving number literals. YAML's other forms of numbers and booleans, such
 * as `0x1F` and `True`, are strings, as 0.3.0 stored them.
 */
export function compactJson(node: Node): string {
  if (node.kind === "list") return `[${node.items.map(compactJson).join(",")}]`;
  if (node.kind === "map") {
    const members = node.members.map(
      ({ name, value }) => `${JSON.stringify(name)}:${compactJson(value)}`,
    );
    return `{${members.join(",")}}`;
  }
  if (node.kind === "string") return JSON.stringify(node.text);
  if (node.text === "" || isNull(node)) return "null";
  return isJsonLiteral(node.text) ? node.text : JSON.stringify(node.text);
}

export const tooDeepError = (line: number): InputError =>
  new InputError(line, `nested more than ${DEPTH_MAX} levels deep; put such a value in quotes`);

export const tooManyKeysError = (line: number): InputError =>
  new InputError(
    line,
    `more than ${formatCount(ENTRY_KEYS_MAX)} keys or list items in one entry or map; split it into several documents or files, or list the keys in the format of export`,
  );
