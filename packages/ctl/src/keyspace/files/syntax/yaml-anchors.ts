/** Resolves aliases across the sections of a document, and limits their expansion. */
import { InputError } from "../input-error.ts";
import {
  ALIAS_BYTES_MAX,
  ALIAS_VALUES_MAX,
  countText,
  DEPTH_MAX,
  ENTRY_BYTES_MAX,
  sizeText,
} from "../limits.ts";
import { isScalar, type Node, tooDeep } from "./tree.ts";

interface Anchor {
  readonly node: Node;
  /**
   * False for a scalar value that no alias has referenced yet: the user may have meant "&word" as part of the value.
   */
  isIntended: boolean;
}

export class Anchors {
  readonly #anchors = new Map<string, Anchor>();
  #source = "";
  #retainedLength = 0;
  #values = 0;
  #bytes = 0;

  /** `source` is the text of the section, which the node's strings keep in memory. */
  define(name: string, node: Node, source: string, isValue: boolean): void {
    if (source !== this.#source) this.#retainedLength += source.length;
    this.#source = source;
    if (this.#retainedLength > ENTRY_BYTES_MAX) {
      const text = `more than ${sizeText(ENTRY_BYTES_MAX)} of entries with anchors; inline the values`;
      throw new InputError(node.line, text);
    }
    rejectIfUnused(this.#anchors.get(name));
    this.#anchors.set(name, { node, isIntended: !isValue || !isScalar(node) });
  }

  resolve(name: string, line: number, depth: number): Node {
    const anchor = this.#anchors.get(name);
    if (anchor === undefined) {
      throw new InputError(
        line,
        'a value starts with "*" but does not match an anchor; put it in quotes',
      );
    }
    anchor.isIntended = true;
    this.#charge(anchor.node, line, depth);
    return { ...anchor.node, line };
  }

  endDocument(): void {
    for (const anchor of this.#anchors.values()) rejectIfUnused(anchor);
    this.#anchors.clear();
    this.#source = "";
    this.#retainedLength = 0;
  }

  /** Counts an alias expansion against the limits, and throws as soon as one is exceeded. */
  #charge(node: Node, line: number, depth: number): void {
    if (depth > DEPTH_MAX) throw tooDeep(line);
    if (isScalar(node)) this.#bytes += node.text.length;
    if (++this.#values > ALIAS_VALUES_MAX || this.#bytes > ALIAS_BYTES_MAX) {
      const limit = `${countText(ALIAS_VALUES_MAX)} values or ${sizeText(ALIAS_BYTES_MAX)}`;
      throw new InputError(line, `aliases expand to more than ${limit}; inline the values`);
    }
    if (node.kind === "list") for (const item of node.items) this.#charge(item, line, depth + 1);
    if (node.kind !== "map") return;
    for (const { name, value } of node.members) {
      this.#bytes += name.length;
      this.#charge(value, line, depth + 1);
    }
  }
}

function rejectIfUnused(anchor: Anchor | undefined): void {
  if (anchor === undefined || anchor.isIntended) return;
  const text =
    'YAML would drop the word that starts with "&" as an anchor; put the value in quotes';
  throw new InputError(anchor.node.line, text);
}
