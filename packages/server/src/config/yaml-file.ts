/**
 * Parses a YAML file into strings, lists and maps with line numbers. An unquoted scalar is kept as written,
 * because whether `on`, `010` or `1.10` is a string, a number or a boolean depends on the setting.
 */
import type { Document, Node, YAMLMap } from "yaml";
import type * as library from "yaml";
import {
  describeDroppedText,
  describeLostValue,
  describeYamlError,
  locateYamlError,
  UNDEFINED_ALIAS,
  UNUSED_ANCHOR,
} from "@kvorum/proto/text";
import { ValueError } from "../base/lib/value-error.ts";

/** The YAML library, injected because loading it is one of the slowest parts of startup. */
export type Yaml = Omit<typeof library, "default">;

export type YamlValue =
  | { readonly kind: "null" }
  | { readonly kind: "scalar"; readonly text: string; readonly isQuoted: boolean }
  | { readonly kind: "list"; readonly items: readonly YamlValue[] }
  | { readonly kind: "map"; readonly entries: readonly YamlEntry[] };

export interface YamlEntry {
  readonly key: string;
  readonly line: number;
  readonly value: YamlValue;
  /** Set if YAML drops text that may belong to the value. */
  readonly warning: string | undefined;
}

const NULL_WORDS: ReadonlySet<string> = new Set(["", "~", "null", "Null", "NULL"]);
const MERGE_KEY = "<<";
/** Matches the markers, comments and whitespace that may follow a file's only document. */
const EMPTY_TRAILER = /^(?:(?:---|\.\.\.)?[ \t]*(?:#.*)?(?:\n|$))*$/;

/** Replacements for library error messages that would not help an operator. */
const REASONS: Readonly<Record<string, string>> = {
  MULTILINE_IMPLICIT_KEY: 'not a valid setting; write "name: value", or start a comment with "#"',
  MULTIPLE_DOCS: "a second YAML document starts here, but only one is supported",
};

/** Throws a `ValueError` prefixed with the path and line if the text is not valid YAML. */
export function readYaml(path: string, text: string, yaml: Yaml): YamlValue {
  return new YamlReader(path, text, yaml).read();
}

class YamlReader {
  readonly #path: string;
  readonly #text: string;
  readonly #yaml: Yaml;
  readonly #document: Document.Parsed;
  /** Each node is converted only once, because aliases may repeat large subtrees or even form cycles. */
  readonly #converted = new Map<Node, YamlValue>();

  constructor(path: string, text: string, yaml: Yaml) {
    this.#path = path;
    this.#text = text;
    this.#yaml = yaml;
    const options = {
      schema: "failsafe",
      prettyErrors: false,
      uniqueKeys: false,
      resolveKnownTags: false,
    } as const;
    this.#document = yaml.parseDocument(text, options);
  }

  read(): YamlValue {
    const errors = this.#document.errors.filter(
      ({ code, pos }) => code !== "MULTIPLE_DOCS" || !EMPTY_TRAILER.test(this.#text.slice(pos[0])),
    );
    const error = locateYamlError(errors, this.#document.contents);
    if (error) throw this.#error(error.offset, REASONS[error.code] ?? describeYamlError(error));
    return this.#convert(this.#document.contents);
  }

  #error(offset: number, reason: string): ValueError {
    return new ValueError(`${this.#path}:${this.#lineAt(offset)}: ${reason}`);
  }

  #lineAt(offset: number): number {
    return this.#text.slice(0, offset).split("\n").length;
  }

  #convert(node: Node | null): YamlValue {
    if (node === null) return { kind: "null" };
    const cached = this.#converted.get(node);
    if (cached !== undefined) return cached;
    if (this.#yaml.isAlias(node)) {
      const target = node.resolve(this.#document);
      if (target !== undefined) return this.#convert(target);
      throw this.#error(node.range?.[0] ?? 0, UNDEFINED_ALIAS);
    }
    const lost = this.#describeLost(node);
    if (lost !== undefined) throw this.#error(node.range?.[0] ?? 0, lost);
    if (this.#yaml.isMap<Node, Node | null>(node)) {
      const entries: YamlEntry[] = [];
      this.#converted.set(node, { kind: "map", entries });
      entries.push(...this.#convertEntries(node));
      return { kind: "map", entries };
    }
    if (this.#yaml.isSeq<Node>(node)) {
      const items: YamlValue[] = [];
      this.#converted.set(node, { kind: "list", items });
      for (const item of node.items) items.push(this.#convert(item));
      return { kind: "list", items };
    }
    if (!this.#yaml.isScalar(node)) return { kind: "null" };
    const text = typeof node.value === "string" ? node.value : "";
    if (node.tag?.endsWith(":binary") === true) {
      return { kind: "scalar", text: Buffer.from(text, "base64").toString(), isQuoted: true };
    }
    const isQuoted = node.type !== "PLAIN" || node.tag?.endsWith(":str") === true;
    return !isQuoted && NULL_WORDS.has(text)
      ? { kind: "null" }
      : { kind: "scalar", text, isQuoted };
  }

  #hasUnusedAnchor(node: Node): boolean {
    const isPlain = this.#yaml.isScalar(node) && node.type === "PLAIN";
    return isPlain && node.anchor !== undefined && !this.#text.includes(`*${node.anchor}`);
  }

  /** A tag before a value causes only a warning, so that a member keeps starting on a file that etcd accepts. */
  #describeLost(node: Node): string | undefined {
    const isEmpty =
      this.#yaml.isScalar(node) && node.source === "" && !node.type?.startsWith("QUOTE");
    if (!isEmpty) return undefined;
    return this.#hasUnusedAnchor(node) ? UNUSED_ANCHOR : describeLostValue(node, this.#text);
  }

  #describeDropped(node: Node): string | undefined {
    if (this.#hasUnusedAnchor(node)) return UNUSED_ANCHOR;
    return describeLostValue(node, this.#text) ?? describeDroppedText(node);
  }

  /** A map's own entries take precedence over those merged into it (`<<: *other`). */
  #convertEntries(map: YAMLMap<Node, Node | null>): YamlEntry[] {
    const merged: YamlEntry[] = [];
    const direct: YamlEntry[] = [];
    for (const { key, value } of map.items) {
      const name = this.#convert(key);
      const line = this.#lineAt(key.range?.[0] ?? 0);
      const entry = {
        key: name.kind === "scalar" ? name.text : "",
        line,
        value: this.#convert(value),
        warning: value === null ? undefined : this.#describeDropped(value),
      };
      const isMerge = entry.key === MERGE_KEY && entry.value.kind !== "scalar";
      if (isMerge) merged.push(...entriesToMerge(entry.value));
      else direct.push(entry);
    }
    const directKeys = new Set(direct.map(({ key }) => key));
    const byKey = new Map(merged.map((entry) => [entry.key, entry]));
    return [...[...byKey.values()].filter(({ key }) => !directKeys.has(key)), ...direct];
  }
}

/** Returns the entries of a map, or of a list of maps in which earlier maps take precedence. */
function entriesToMerge(value: YamlValue): readonly YamlEntry[] {
  if (value.kind === "map") return value.entries;
  return value.kind === "list" ? [...value.items].reverse().flatMap(entriesToMerge) : [];
}
