/**
 * Reads the output of `etcdctl get -w json` and `kvorumctl get -o json|yaml`, or just its `kvs` as extracted
 * by jq.
 */
import type { InputFormat } from "../formats.ts";
import { InputError } from "../input-error.ts";
import type { FileEntry, LocatedRecord } from "../record.ts";
import {
  compactJson,
  type MapNode,
  type Member,
  memberOf,
  type Node,
  PAIRS,
  type Fragment,
} from "../syntax/tree.ts";
import { EntryFields } from "./entry-fields.ts";
import { etcdctlPair, getPair } from "./listed-pair.ts";
import { MAP_ADVICE, type Shape } from "./shape.ts";

export const LISTING_FIELDS: ReadonlySet<string> = new Set([
  "header",
  "revision",
  "count",
  "more",
  PAIRS,
]);

type Dialect = "etcdctl" | "get";

/** Detects which CLI printed a pair, from the names of its revision fields. */
export function dialectOf(node: Node): Dialect | undefined {
  if (node.kind !== "map") return undefined;
  const has = (name: string): boolean => memberOf(node.members, name) !== undefined;
  if (has("mod_revision") || has("create_revision")) return "etcdctl";
  return has("modRevision") || has("createRevision") ? "get" : undefined;
}

export class ListingShape implements Shape {
  readonly #format: InputFormat | undefined;
  /** State of the current response. A file may contain several. */
  #dialect: Dialect | undefined;
  #pairs = 0;
  #hasValues = false;
  #last: Node | undefined;

  constructor(format: InputFormat | undefined) {
    this.#format = format;
  }

  *read(fragment: Fragment): Generator<FileEntry> {
    const { node } = fragment;
    if (fragment.kind === "pair") yield this.#pair(node, fragment.head);
    else if (fragment.kind === "item" || node.kind !== "map" || memberOf(node.members, "key")) {
      yield this.#pair(node, []);
    } else yield* this.#response(node);
  }

  end(): void {
    if (this.#last === undefined || this.#hasValues || this.#format === "etcdctl-keys") return;
    const text =
      "no key has a value, as with get --keys-only; if all values are really empty, use --format etcdctl-keys";
    throw new InputError(this.#last.line, text);
  }

  #chooseDialect(node: Node, head: readonly Member[]): Dialect {
    if (this.#format === "get") return "get";
    const isEtcdctl = this.#format === "etcdctl" || this.#format === "etcdctl-keys";
    if (isEtcdctl || memberOf(head, "header") !== undefined) return "etcdctl";
    const dialect = dialectOf(node) ?? (memberOf(head, "revision") && "get");
    if (dialect !== undefined) return dialect;
    const text = `use --format etcdctl if the keys and values of kvs are base64, or --format get if they are text${MAP_ADVICE}`;
    throw new InputError(node.line, text);
  }

  #pair(node: Node, head: readonly Member[]): LocatedRecord {
    this.#dialect ??= this.#chooseDialect(node, head);
    const fields = new EntryFields(node);
    this.#pairs++;
    this.#last = node;
    this.#hasValues ||= this.#dialect === "get" || fields.has("value");
    return this.#dialect === "get" ? getPair(fields) : etcdctlPair(fields);
  }

  *#response(node: MapNode): Generator<FileEntry> {
    const fields = new EntryFields(node);
    fields.allowOnly(LISTING_FIELDS, MAP_ADVICE);
    const list = fields.get(PAIRS);
    const count = Number(fields.integer("count"));
    // etcdctl omits an empty list.
    if (list === undefined ? count > 0 || !fields.has("header") : list.kind !== "list") {
      throw fields.error(
        `this output lists no keys, as with get --count-only; list the keys with their values${MAP_ADVICE}`,
      );
    }
    if (list?.kind === "list") for (const item of list.items) yield this.#pair(item, node.members);
    this.end();
    const more = fields.get("more");
    const hasMore = more !== undefined && compactJson(more) !== "false";
    // Truncated YAML is still valid. Detect truncation by checking for the revision fields, which follow the value.
    const last = this.#dialect === "get" && count >= this.#pairs ? this.#last : undefined;
    if (last !== undefined && dialectOf(last) === undefined && this.#format !== "get") {
      const text =
        "the last entry lacks its revisions, so the file may be truncated; if it is complete, use --format get";
      throw new InputError(last.line, text);
    }
    if (hasMore || count > this.#pairs) yield { isPartial: true };
    [this.#dialect, this.#pairs, this.#hasValues, this.#last] = [undefined, 0, false, undefined];
  }
}
