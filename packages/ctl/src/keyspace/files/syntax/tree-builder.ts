/** Converts the YAML library's nodes to a tree, and rejects or warns where YAML drops text that may belong to a value. */
import { isUtf8 } from "node:buffer";
import {
  describeDroppedText,
  describeLostValue,
  DROPPED_COMMENT,
  InputError,
} from "@kvorum/proto/text";
import { isAlias, isMap, isScalar, isSeq, type ParsedNode, Scalar, type YAMLMap } from "yaml";
import { isAmbiguousComment, type Warn } from "../warnings.ts";
import { type MapMember, missingSpaceHint, type Node, type ScalarNode } from "./tree.ts";
import type { Anchors } from "./yaml-anchors.ts";
import type { ParsedYaml } from "./parse-yaml.ts";

const STRING_TAGS: ReadonlySet<unknown> = new Set(["!", "tag:yaml.org,2002:str"]);
const BINARY_TAG = "tag:yaml.org,2002:binary";
const NO_BREAK_INDENT =
  "no-break spaces, as copied from a web page, are read as part of the name; indent with ordinary spaces";
const FOLDED_LINES =
  'the lines of an unquoted value are joined with spaces; start it with "|" to keep the line breaks, or with ">-" to confirm this';

type YamlPair = YAMLMap.Parsed["items"][number];

/** Returns the sources of a merge key (`<<: *a` or `<<: [*a, *b]`), or undefined if the pair is not a merge. */
function mergeSources({ key, value }: YamlPair): readonly ParsedNode[] | undefined {
  if (!isScalar(key) || key.type !== Scalar.PLAIN || key.source !== "<<") return undefined;
  if (value === null) return [];
  return isSeq(value) ? value.items : [value];
}

function buildScalar({ type, source: text, tag }: Scalar.Parsed, line: number): ScalarNode {
  if (tag !== BINARY_TAG) {
    return {
      kind: type === Scalar.PLAIN && !STRING_TAGS.has(tag) ? "plain" : "string",
      line,
      text,
    };
  }
  const bytes = Buffer.from(text, "base64");
  if (isUtf8(bytes) && bytes.toString("base64") === text.replaceAll(/\s/g, "")) {
    return { kind: "string", line, text: bytes.toString() };
  }
  throw new InputError(
    line,
    "!!binary must be the base64 of text; use valueBase64 for binary data",
  );
}

export class TreeBuilder {
  readonly #yaml: ParsedYaml;
  readonly #anchors: Anchors;
  readonly #warn: Warn;

  constructor(yaml: ParsedYaml, anchors: Anchors, warn: Warn) {
    this.#yaml = yaml;
    this.#anchors = anchors;
    this.#warn = warn;
  }

  build(source: ParsedNode, depth: number, isValue = true): Node {
    const line = this.#yaml.lineAt(source.range[0]);
    if (isAlias(source)) return this.#anchors.resolve(source.source, line, depth);
    // The comments before a name are on lines of their own.
    const warning = isValue
      ? (describeDroppedText(source) ?? (isScalar(source) ? this.#checkPlain(source) : undefined))
      : undefined;
    if (warning !== undefined) this.#warn(line, warning);
    // A scalar-only document is rejected later, with a message that also suits files in other formats.
    if (depth === 0 && isScalar(source)) return { kind: "string", line, text: source.source };
    const lost = describeLostValue(source, this.#yaml.text) ?? this.#checkCommentOnly(source);
    if (lost !== undefined) throw new InputError(line, lost);
    let node: Node;
    if (isMap(source)) node = { kind: "map", line, members: this.#buildMembers(source, depth + 1) };
    else if (isScalar(source)) node = buildScalar(source, line);
    else
      node = { kind: "list", line, items: source.items.map((item) => this.build(item, depth + 1)) };
    if (source.anchor !== undefined) {
      this.#anchors.define(source.anchor, node, this.#yaml.text, isValue);
    }
    return node;
  }

  /** In `color: #fff`, the comment takes the whole value. */
  #checkCommentOnly(node: ParsedNode): string | undefined {
    if (!isScalar(node) || node.type !== Scalar.PLAIN || node.source !== "") return undefined;
    return /^[ \t]*#\S/.test(this.#yaml.text.slice(node.range[1])) ? DROPPED_COMMENT : undefined;
  }

  #checkPlain({ type, source, range: [start, end, next] }: Scalar.Parsed): string | undefined {
    if (type !== Scalar.PLAIN) return undefined;
    const { text } = this.#yaml;
    if (isAmbiguousComment(source, text.slice(end, next))) return DROPPED_COMMENT;
    return text.slice(start, end).includes("\n") ? FOLDED_LINES : undefined;
  }

  #buildMembers({ items }: YAMLMap.Parsed, depth: number): MapMember[] {
    const members: MapMember[] = [];
    let merged: MapMember[] = [];
    for (const pair of items) {
      const sources = mergeSources(pair);
      if (sources === undefined) members.push(this.#buildMember(pair, depth));
      else merged = merged.concat(this.#buildMergedMembers(sources, pair.key, depth));
    }
    if (merged.length === 0) return members;
    // The map's own members override merged ones, and earlier sources override later ones.
    const names = new Set(members.map(({ name }) => name));
    for (const member of merged) {
      if (!names.has(member.name)) members.push(member);
      names.add(member.name);
    }
    return members;
  }

  #buildMergedMembers(sources: readonly ParsedNode[], key: ParsedNode, depth: number): MapMember[] {
    const maps = sources.map((source) => this.build(source, depth));
    if (maps.length > 0 && maps.every((map) => map.kind === "map")) {
      return maps.flatMap(({ members }) => members);
    }
    const text = '"<<" merges maps, as in "<<: *name"; put it in quotes if it is a key';
    throw new InputError(this.#yaml.lineAt(key.range[0]), text);
  }

  #buildMember({ key, value }: YamlPair, depth: number): MapMember {
    const name = isMap(key) || isSeq(key) ? undefined : this.build(key, depth, false);
    const line = this.#yaml.lineAt(key.range[0]);
    if (name === undefined || !("text" in name)) {
      const text = 'a map key must be a string; put a value that starts with "{" or "[" in quotes';
      throw new InputError(line, text);
    }
    if (value === null) {
      throw new InputError(
        line,
        `a map key is missing its ":"${missingSpaceHint(name) || "; within braces, put values with commas in quotes"}`,
      );
    }
    if (name.kind === "plain" && name.text.startsWith("\u00a0")) this.#warn(line, NO_BREAK_INDENT);
    const node = this.build(value, depth);
    const hint = node.kind === "plain" && node.line > line ? missingSpaceHint(node) : "";
    if (hint !== "") this.#warn(node.line, `this line is read as a value, not as a map${hint}`);
    return { name: name.text, line, value: node };
  }
}
