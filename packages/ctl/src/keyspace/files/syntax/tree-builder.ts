/** Converts the YAML library's nodes to a tree, and rejects syntax that would silently drop part of a value. */
import { isAlias, isMap, isScalar, isSeq, type ParsedNode, Scalar, type YAMLMap } from "yaml";
import { InputError } from "../input-error.ts";
import { checkTrailingComment } from "./trailing-comment.ts";
import type { Member, Node, ScalarNode } from "./tree.ts";
import type { Anchors } from "./yaml-anchors.ts";
import type { ParsedYaml } from "./parse-yaml.ts";

/** Tags that do not change the text. */
const HARMLESS_TAG = /^tag:yaml\.org,2002:(?:str|int|float|bool|timestamp|map|seq)$/;
const COMMENT = /([ \t]*#.?)/y;
const COMMENT_AFTER_NAME = /[ \t]*:([ \t]+#.?)/y;
const COMMENT_BELOW = /[^\n]*\n(?:[ \t\r]*\n)*( *)#(.?)/y;

type YamlPair = YAMLMap.Parsed["items"][number];

/** Returns the sources of a merge key (`<<: *a` or `<<: [*a, *b]`), or undefined if the pair is not a merge. */
function mergeSources({ key, value }: YamlPair): readonly ParsedNode[] | undefined {
  if (!isScalar(key) || key.type !== Scalar.PLAIN || key.source !== "<<") return undefined;
  if (value === null) return [];
  return isSeq(value) ? value.items : [value];
}

export class TreeBuilder {
  readonly #yaml: ParsedYaml;
  readonly #anchors: Anchors;

  constructor(yaml: ParsedYaml, anchors: Anchors) {
    this.#yaml = yaml;
    this.#anchors = anchors;
  }

  build(source: ParsedNode, depth: number, isValue = true): Node {
    const line = this.#yaml.lineAt(source.range[0]);
    if (isAlias(source)) return this.#anchors.resolve(source.source, line, depth);
    if (source.tag !== undefined && !HARMLESS_TAG.test(source.tag)) {
      const text =
        'YAML would drop the word that starts with "!" as a tag; put the value in quotes, or use valueBase64 for binary data';
      throw new InputError(line, text);
    }
    // A scalar-only document is rejected later, with a message that also suits files in other formats.
    if (depth === 0 && isScalar(source)) return { kind: "string", line, text: source.source };
    let node: Node;
    if (isMap(source)) node = { kind: "map", line, members: this.#buildMembers(source, depth + 1) };
    else if (isScalar(source)) node = this.#buildScalar(source, line);
    else
      node = { kind: "list", line, items: source.items.map((item) => this.build(item, depth + 1)) };
    if (source.anchor !== undefined) {
      this.#anchors.define(source.anchor, node, this.#yaml.text, isValue);
    }
    return node;
  }

  #buildScalar(
    { type, source: text, range: [start, end], tag }: Scalar.Parsed,
    line: number,
  ): ScalarNode {
    if (type !== Scalar.PLAIN) return { kind: "string", line, text };
    if (this.#yaml.text.slice(start, end).includes("\n")) {
      const problem =
        'YAML would join the lines of an unquoted value; start it with "|" to keep them, or ">" to join them';
      throw new InputError(line, problem);
    }
    // An empty scalar is positioned after the whitespace that precedes its comment.
    let whitespaceStart = end;
    while (/[ \t]/.test(this.#yaml.text[whitespaceStart - 1] ?? "")) whitespaceStart--;
    this.#checkComment(COMMENT, whitespaceStart, text);
    return { kind: tag?.endsWith(":str") === true ? "string" : "plain", line, text };
  }

  #checkComment(pattern: RegExp, offset: number, value: string): void {
    pattern.lastIndex = offset;
    const comment = pattern.exec(this.#yaml.text)?.[1];
    if (comment !== undefined) checkTrailingComment(value, comment, this.#yaml.lineAt(offset));
  }

  /** Rejects a "#" line that is indented under its key, because it looks like part of the value. */
  #checkIndentedComment(key: ParsedNode, { type, source, range }: Scalar.Parsed): void {
    if (type === Scalar.QUOTE_DOUBLE || type === Scalar.QUOTE_SINGLE) return;
    const { text } = this.#yaml;
    const column = key.range[0] - text.lastIndexOf("\n", key.range[0]) - 1;
    const isPlain = type === Scalar.PLAIN;
    // A block scalar's range ends after its last newline.
    const lineEnds = isPlain ? [key.range[1], range[1]] : [range[1] - 1];
    for (const from of lineEnds) {
      COMMENT_BELOW.lastIndex = from;
      const [, indent = "", after] = COMMENT_BELOW.exec(text) ?? [];
      // After a plain value, an indented "# " line is taken as a continuation of its trailing comment.
      if (indent.length <= column || (isPlain && source !== "" && after === " ")) continue;
      const problem =
        "YAML would drop this line as a comment; put the value in quotes, or indent the comment less";
      throw new InputError(this.#yaml.lineAt(COMMENT_BELOW.lastIndex - 1), problem);
    }
  }

  #buildMembers({ items }: YAMLMap.Parsed, depth: number): Member[] {
    const members: Member[] = [];
    let merged: Member[] = [];
    for (const pair of items) {
      const sources = mergeSources(pair);
      if (sources === undefined) members.push(this.#buildMember(pair, depth));
      else merged = merged.concat(this.#buildMergedMembers(sources, pair.key, depth));
    }
    if (merged.length === 0) return members;
    // The map's own members override merged ones, and earlier sources override later ones.
    const names = new Set(members.map(({ name }) => name));
    return members.concat(merged.filter(({ name }) => !names.has(name) && names.add(name)));
  }

  #buildMergedMembers(sources: readonly ParsedNode[], key: ParsedNode, depth: number): Member[] {
    const maps = sources.map((source) => this.build(source, depth));
    if (maps.length > 0 && maps.every((map) => map.kind === "map")) {
      return maps.flatMap(({ members }) => members);
    }
    const text = '"<<" merges maps, as in "<<: *name"; put it in quotes if it is a key';
    throw new InputError(this.#yaml.lineAt(key.range[0]), text);
  }

  #buildMember({ key, value }: YamlPair, depth: number): Member {
    const name = isMap(key) || isSeq(key) ? undefined : this.build(key, depth, false);
    const line = this.#yaml.lineAt(key.range[0]);
    if (name === undefined || !("text" in name)) {
      const text = 'a map key must be a string; put a value that starts with "{" or "[" in quotes';
      throw new InputError(line, text);
    }
    if (value === null) {
      throw new InputError(
        line,
        'a map key is missing its ":"; within braces, put values with commas in quotes',
      );
    }
    if (isScalar(value) && value.type === Scalar.PLAIN) {
      this.#checkComment(COMMENT_AFTER_NAME, key.range[1], "");
    }
    if (isScalar(value)) this.#checkIndentedComment(key, value);
    return { name: name.text, line, value: this.build(value, depth) };
  }
}
