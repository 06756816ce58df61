/** A value of Kubernetes, prepared for display. It is never a source of writes, which use the stored bytes. */
import { escapeCell } from "../io/escape.ts";
import type { Fields } from "../plain-json.ts";
import { textField } from "../printers/format-key.ts";
import { formatYaml } from "../printers/plain/format-yaml.ts";
import { JsonText } from "../printers/plain/json-text.ts";
import type { StoredObject } from "./stored-object.ts";
import { getMap, getString, type Tree, type TreeMap, treeToJson } from "./tree.ts";

/** Longer than a row of any terminal. */
const LENGTH_MAX = 300;
const IDENTITY_FIELDS: ReadonlySet<string> = new Set(["apiVersion", "kind", "metadata"]);

function children(tree: Tree | undefined): TreeMap | undefined {
  if (Array.isArray(tree)) return new Map(tree.map((item, i) => [String(i), item]));
  return tree instanceof Map ? tree : undefined;
}

/** Yields `path=value` for each scalar that differs from `before`, and `path-` for each removed field. */
function* listChanges(path: string, before: Tree | undefined, after: Tree): Generator<string> {
  const [old, now] = [children(before), children(after)];
  if (now === undefined) {
    if (before !== after) yield `${path}=${treeToJson(after)}`;
    return;
  }
  const pathOf = (name: string): string => (path === "" ? name : `${path}.${name}`);
  for (const [name, value] of now) yield* listChanges(pathOf(name), old?.get(name), value);
  for (const name of old?.keys() ?? []) if (!now.has(name)) yield `${pathOf(name)}-`;
}

function objectTitle(object: TreeMap): string {
  const metadata = getMap(object, "metadata");
  const path = ["namespace", "name"].map((field) => getString(metadata, field)).filter(Boolean);
  return `${getString(object, "kind")} ${path.join("/")}`.trimEnd();
}

/** Lists the fields that differ from `previous`, or all but the metadata if there is no previous version. */
function summarizeObject(object: TreeMap, previous: TreeMap | undefined): string {
  const contents = [...object].filter(([name]) => !IDENTITY_FIELDS.has(name));
  // A change of the contents matters more than the generation that it raises, so the metadata comes last.
  const identity = [...object].filter(([name]) => previous && IDENTITY_FIELDS.has(name));
  let text = objectTitle(object);
  for (const change of listChanges("", previous, new Map([...contents, ...identity]))) {
    text += `  ${change}`;
    if (text.length > LENGTH_MAX) return `${text.slice(0, LENGTH_MAX)}…`;
  }
  return text;
}

export class DecodedValue {
  readonly #stored: StoredObject;
  readonly #bytes: Uint8Array;
  /** True if the value cannot be decoded and its bytes may be displayed instead. */
  readonly showsBytes: boolean;

  /** An object must be masked already. */
  constructor(stored: StoredObject, bytes: Uint8Array, showSecrets: boolean) {
    this.#stored = stored;
    this.#bytes = bytes;
    this.showsBytes = stored.form === "undecodable" && (showSecrets || !stored.mayBeSecret);
  }

  get object(): TreeMap | undefined {
    return this.#stored.form === "object" ? this.#stored.object : undefined;
  }

  /** The kind and name of an object, or the reason why there is none. */
  get title(): string {
    const stored = this.#stored;
    const size = `${this.#bytes.length} bytes`;
    if (stored.form === "object") return escapeCell(objectTitle(stored.object));
    if (stored.form === "encrypted") {
      return escapeCell(
        `encrypted by Kubernetes (provider ${stored.provider}, key ${stored.keyName}, ${size})`,
      );
    }
    return this.showsBytes
      ? `undecodable Kubernetes object (${stored.reason}; ${size})`
      : `undecodable, and hidden because it may be a Secret (${stored.reason})`;
  }

  /** The object as YAML, or else the title as a comment. */
  lines(): readonly string[] {
    const { object } = this;
    if (object === undefined) return [`# ${this.title}`];
    return formatYaml(object, { indentSeq: false }).slice(0, -1).split("\n");
  }

  /** One line, with the fields that differ from `previous`. */
  summary(previous?: DecodedValue): string {
    const { object } = this;
    return object === undefined
      ? this.title
      : escapeCell(summarizeObject(object, previous?.object));
  }

  /**
   * The fields that replace the field `name` in structured output. Their names differ from it, so that no program
   * mistakes them for the stored bytes.
   */
  fields(name: string): Fields {
    const stored = this.#stored;
    if (stored.form === "object") {
      return { [`${name}Object`]: JsonText.parse(treeToJson(stored.object)) };
    }
    if (stored.form === "encrypted") {
      const { provider, keyName } = stored;
      return { [`${name}Encrypted`]: { provider, keyName, bytes: this.#bytes.length } };
    }
    return {
      [`${name}Error`]: this.title,
      ...(this.showsBytes && textField(name, this.#bytes)),
    };
  }
}
