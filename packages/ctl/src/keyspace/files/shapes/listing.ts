/** Reads the output of `etcdctl get -w json` and `kvorumctl get -o json|yaml`, or just its `kvs` as extracted by jq. */
import type { InputFormat } from "../formats.ts";
import { InputError } from "@kvorum/proto/text";
import type { FileEntry, LocatedRecord } from "../record.ts";
import {
  compactJson,
  type MapNode,
  type MapMember,
  findMember,
  type Node,
  KVS_FIELD,
  type Fragment,
} from "../syntax/tree.ts";
import { EntryFields } from "./entry-fields.ts";
import { parseEtcdctlPair, parseGetPair } from "./listed-pair.ts";
import { MAP_HINT, type Shape } from "./shape.ts";

export const LISTING_FIELDS: ReadonlySet<string> = new Set([
  "header",
  "revision",
  "count",
  "more",
  KVS_FIELD,
]);

type Dialect = "etcdctl" | "get";

/** Detects which CLI printed a pair, from the names of its revision fields. */
export function detectDialect(node: Node): Dialect | undefined {
  if (node.kind !== "map") return undefined;
  const has = (name: string): boolean => findMember(node.members, name) !== undefined;
  if (has("mod_revision") || has("create_revision")) return "etcdctl";
  return has("modRevision") || has("createRevision") ? "get" : undefined;
}

export class ListingShape implements Shape {
  readonly #format: InputFormat | undefined;
  /** State of the current response. A file may contain several. */
  #dialect: Dialect | undefined;
  #pairCount = 0;
  #hasValues = false;
  #lastPair: Node | undefined;

  constructor(format: InputFormat | undefined) {
    this.#format = format;
  }

  *read(fragment: Fragment): Generator<FileEntry> {
    const { node } = fragment;
    if (fragment.kind === "pair") yield this.#readPair(node, fragment.head);
    else if (fragment.kind === "item" || node.kind !== "map" || findMember(node.members, "key")) {
      yield this.#readPair(node, []);
    } else yield* this.#readResponse(node);
  }

  end(): void {
    if (this.#lastPair === undefined || this.#hasValues || this.#format === "etcdctl-keys") return;
    const message =
      "no key has a value, as with get --keys-only; if all values are really empty, use --format etcdctl-keys";
    throw new InputError(this.#lastPair.line, message);
  }

  #chooseDialect(node: Node, head: readonly MapMember[]): Dialect {
    if (this.#format === "get") return "get";
    const isEtcdctl = this.#format === "etcdctl" || this.#format === "etcdctl-keys";
    if (isEtcdctl || findMember(head, "header") !== undefined) return "etcdctl";
    const dialect = detectDialect(node) ?? (findMember(head, "revision") && "get");
    if (dialect !== undefined) return dialect;
    const message = `use --format etcdctl if the keys and values of kvs are base64, or --format get if they are text${MAP_HINT}`;
    throw new InputError(node.line, message);
  }

  #readPair(node: Node, head: readonly MapMember[]): LocatedRecord {
    this.#dialect ??= this.#chooseDialect(node, head);
    const fields = new EntryFields(node);
    this.#pairCount++;
    this.#lastPair = node;
    this.#hasValues ||= this.#dialect === "get" || fields.has("value");
    return this.#dialect === "get" ? parseGetPair(fields) : parseEtcdctlPair(fields);
  }

  *#readResponse(node: MapNode): Generator<FileEntry> {
    const fields = new EntryFields(node);
    fields.allowOnly(LISTING_FIELDS, MAP_HINT);
    const list = fields.get(KVS_FIELD);
    const count = Number(fields.integer("count"));
    // etcdctl omits an empty list.
    if (list === undefined ? count > 0 || !fields.has("header") : list.kind !== "list") {
      throw fields.error(
        `this output lists no keys, as with get --count-only; list the keys with their values${MAP_HINT}`,
      );
    }
    if (list?.kind === "list") {
      for (const item of list.items) yield this.#readPair(item, node.members);
    }
    this.end();
    const more = fields.get("more");
    const hasMore = more !== undefined && compactJson(more) !== "false";
    // Truncated YAML is still valid. Detect truncation by checking for the revision fields, which follow the value.
    const last = this.#dialect === "get" && count >= this.#pairCount ? this.#lastPair : undefined;
    if (last !== undefined && detectDialect(last) === undefined && this.#format !== "get") {
      const message =
        "the last entry lacks its revisions, so the file may be truncated; if it is complete, use --format get";
      throw new InputError(last.line, message);
    }
    if (hasMore || count > this.#pairCount) yield { isPartial: true };
    this.#dialect = undefined;
    this.#pairCount = 0;
    this.#hasValues = false;
    this.#lastPair = undefined;
  }
}
