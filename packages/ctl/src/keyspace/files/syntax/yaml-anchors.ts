/** Resolves aliases across the sections of a document, and limits their expansion. */
import { InputError, UNDEFINED_ALIAS, UNUSED_ANCHOR } from "@kvorum/proto/text";
import {
  ALIAS_BYTES_MAX,
  ALIAS_VALUES_MAX,
  formatCount,
  DEPTH_MAX,
  ENTRY_BYTES_MAX,
  formatSizeLimit,
} from "../limits.ts";
import type { Warn } from "../warnings.ts";
import { isScalar, type Node, tooDeepError } from "./tree.ts";

interface Anchor {
  readonly node: Node;
  /**
   * False for a scalar value that no alias has referenced yet: the user may have meant "&word" as part of the value.
   */
  isIntentional: boolean;
}

export class Anchors {
  readonly #anchors = new Map<string, Anchor>();
  #source = "";
  #retainedLength = 0;
  #expandedValues = 0;
  #expandedBytes = 0;
  readonly #warn: Warn;

  constructor(warn: Warn) {
    this.#warn = warn;
  }

  /** `source` is the text of the section, which the node's strings keep in memory. */
  define(name: string, node: Node, source: string, isValue: boolean): void {
    if (source !== this.#source) this.#retainedLength += source.length;
    this.#source = source;
    if (this.#retainedLength > ENTRY_BYTES_MAX) {
      const message = `more than ${formatSizeLimit(ENTRY_BYTES_MAX)} of entries with anchors; inline the values`;
      throw new InputError(node.line, message);
    }
    this.#checkUsed(this.#anchors.get(name));
    this.#anchors.set(name, { node, isIntentional: !isValue || !isScalar(node) });
  }

  resolve(name: string, line: number, depth: number): Node {
    const anchor = this.#anchors.get(name);
    if (anchor === undefined) throw new InputError(line, UNDEFINED_ALIAS);
    anchor.isIntentional = true;
    this.#countExpansion(anchor.node, line, depth);
    return { ...anchor.node, line };
  }

  endDocument(): void {
    for (const anchor of this.#anchors.values()) this.#checkUsed(anchor);
    this.#anchors.clear();
    this.#source = "";
    this.#retainedLength = 0;
  }

  #checkUsed(anchor: Anchor | undefined): void {
    if (anchor?.isIntentional !== false) return;
    const { node } = anchor;
    // In `password: &word`, the anchor takes the whole value.
    if (node.kind === "plain" && node.text === "") throw new InputError(node.line, UNUSED_ANCHOR);
    this.#warn(node.line, UNUSED_ANCHOR);
  }

  /** Counts an alias expansion against the limits, and throws as soon as one is exceeded. */
  #countExpansion(node: Node, line: number, depth: number): void {
    if (depth > DEPTH_MAX) throw tooDeepError(line);
    if (isScalar(node)) this.#expandedBytes += node.text.length;
    if (++this.#expandedValues > ALIAS_VALUES_MAX || this.#expandedBytes > ALIAS_BYTES_MAX) {
      const limit = `${formatCount(ALIAS_VALUES_MAX)} values or ${formatSizeLimit(ALIAS_BYTES_MAX)}`;
      throw new InputError(line, `aliases expand to more than ${limit}; inline the values`);
    }
    if (node.kind === "list") {
      for (const item of node.items) this.#countExpansion(item, line, depth + 1);
    }
    if (node.kind !== "map") return;
    for (const { name, value } of node.members) {
      this.#expandedBytes += name.length;
      this.#countExpansion(value, line, depth + 1);
    }
  }
}
