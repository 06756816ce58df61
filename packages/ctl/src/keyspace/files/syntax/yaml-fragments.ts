/** Reads YAML documents incrementally. */
import { InputError } from "@kvorum/proto/text";
import { formatCount, EMPTY_DOCUMENTS_MAX } from "../limits.ts";
import type { Warn } from "../warnings.ts";
import { kvsPlaceholder, type MapNode, type Node, type Fragment } from "./tree.ts";
import { Anchors } from "./yaml-anchors.ts";
import { parseYaml } from "./parse-yaml.ts";
import { type Section, yamlSections } from "./yaml-sections.ts";
import { TreeBuilder } from "./tree-builder.ts";

function parseSection({ text, line }: Section, anchors: Anchors, warn: Warn): Node | undefined {
  const yaml = parseYaml(text, line);
  return yaml.root && new TreeBuilder(yaml, anchors, warn).build(yaml.root, 0);
}

function asMap(node: Node | undefined, { line }: Section): MapNode {
  if (node?.kind === "map") return node;
  throw new InputError(node?.line ?? line, 'not valid YAML: expected "name: value"');
}

export function isYaml(text: string): boolean {
  try {
    for (const document of text.split(/^(?=---\s)/m)) parseYaml(document, 1);
    return true;
  } catch (error) {
    if (error instanceof InputError) return false;
    throw error;
  }
}

export async function* yamlFragments(
  chunks: AsyncIterable<string>,
  splitsPairs: boolean,
  warn: Warn,
): AsyncGenerator<Fragment> {
  const anchors = new Anchors(warn);
  /** The top-level map whose `kvs` list is being streamed. */
  let outerMap: MapNode | undefined;
  let startsDocument = true;
  let emptyDocuments = 0;
  for await (const section of yamlSections(chunks, splitsPairs)) {
    const node = parseSection(section, anchors, warn);
    const isEmpty = node === undefined || (node.kind === "list" && node.items.length === 0);
    emptyDocuments = isEmpty ? emptyDocuments + 1 : 0;
    if (emptyDocuments > EMPTY_DOCUMENTS_MAX) {
      const text = `more than ${formatCount(EMPTY_DOCUMENTS_MAX)} empty documents in a row; is this a key file?`;
      throw new InputError(section.line, text);
    }
    if (section.kind === "head") {
      const { line, members } = asMap(node, section);
      outerMap = { kind: "map", line, members: [...members.slice(0, -1), kvsPlaceholder(line)] };
    } else if (section.kind === "tail" && outerMap !== undefined) {
      outerMap = { ...outerMap, members: outerMap.members.concat(asMap(node, section).members) };
    } else if (node?.kind === "list") {
      for (const item of node.items) {
        if (outerMap === undefined) yield { kind: "item", node: item, startsDocument };
        else yield { kind: "pair", node: item, head: outerMap.members };
        startsDocument = false;
      }
    } else if (node !== undefined) {
      yield { kind: "document", node };
    }
    if (!section.endsDocument) continue;
    anchors.endDocument();
    if (outerMap !== undefined) yield { kind: "document", node: outerMap };
    outerMap = undefined;
    startsDocument = true;
  }
}
