/** Selects the parser for the input and reads its entries. */
import { InputError } from "@kvorum/proto/text";
import { peek } from "../../input/peek.ts";
import { DECODED_HEADER, DECODED_INPUT_MESSAGE } from "../../kubernetes/decoded-text.ts";
import { MIB } from "./limits.ts";
import type { FileEntry } from "./record.ts";
import { chooseShape, isEntryDocument, type ReadOptions } from "./shapes/choose-shape.ts";
import { relativeRecord, requirePrefix } from "./shapes/relative-keys.ts";
import { MAP_HINT } from "./shapes/shape.ts";
import { ASSIGNMENT, parseEnv } from "./syntax/env.ts";
import { jsonFragments } from "./syntax/json-fragments.ts";
import type { Warn } from "./warnings.ts";
import { isJson } from "../../plain-json.ts";

export interface EntryOptions extends ReadOptions {
  /** The extension decides the syntax where the content is ambiguous. */
  readonly path: string;
  readonly warn: Warn;
}

type Syntax = "json" | "yaml" | "env";

/** Enough to get past leading comments. */
const SNIFFED_LENGTH = 64 * 1024;
/** Up to this size, bracketed input that is not valid JSON is tried as flow-style YAML, which cannot be streamed. */
const FLOW_YAML_LENGTH_MAX = 4 * MIB;

const loadYaml = () => import("./syntax/yaml-fragments.ts");

function detectSyntax(start: string, { format, path }: EntryOptions): Syntax {
  if (format === "env" || format === "yaml") return format;
  if (format === "json" || format === "jsonl" || /^\s*(?:[{[]|$)/.test(start)) return "json";
  const first = start.split(/[\r\n]/).find((line) => !/^\s*(?:#|$)/.test(line)) ?? "";
  return format === undefined && (path.endsWith(".env") || ASSIGNMENT.test(first)) ? "env" : "yaml";
}

async function sniff(
  text: AsyncGenerator<string>,
  options: EntryOptions,
): Promise<{ syntax: Syntax; chunks: AsyncGenerator<string> }> {
  const { head, stream } = await peek(text, SNIFFED_LENGTH);
  const start = head.join("");
  if (start.startsWith(DECODED_HEADER)) throw new InputError(1, DECODED_INPUT_MESSAGE);
  const syntax = detectSyntax(start, options);
  const { format, path } = options;
  const mayBeFlow =
    format !== "json" &&
    format !== "jsonl" &&
    (/\.ya?ml$/.test(path) || /^\s*(?:\[|\{\s*[a-z'#])/i.test(start));
  if (syntax !== "json" || !mayBeFlow) return { syntax, chunks: stream };
  const longer = await peek(stream, FLOW_YAML_LENGTH_MAX);
  const fullText = longer.isComplete ? longer.head.join("") : undefined;
  const isFlow = fullText !== undefined && !isJson(fullText) && (await loadYaml()).isYaml(fullText);
  return { syntax: isFlow ? "yaml" : "json", chunks: longer.stream };
}

async function* parseEnvEntries(
  chunks: AsyncIterable<string>,
  options: EntryOptions,
): AsyncGenerator<FileEntry> {
  let prefix: Buffer | undefined;
  for await (const { name, value, line } of parseEnv(chunks, options.warn)) {
    if (prefix === undefined) {
      prefix = requirePrefix(options.prefix, "a .env file");
      yield { line, prefix, startsDocument: false, isFromFlag: true };
    }
    yield relativeRecord(prefix, name, value, line);
  }
}

export async function* parseEntries(
  text: AsyncGenerator<string>,
  options: EntryOptions,
): AsyncGenerator<FileEntry> {
  const { syntax, chunks } = await sniff(text, options);
  if (syntax === "env") return yield* parseEnvEntries(chunks, options);
  const splitsPairs = options.format !== "map";
  const fragments =
    syntax === "json"
      ? jsonFragments(chunks, splitsPairs)
      : (await loadYaml()).yamlFragments(chunks, splitsPairs, options.warn);
  const { value: first, done } = await fragments.next();
  if (done === true) return;
  // A file that is a single document may be a nested map even if its names are those of an entry.
  const second = isEntryDocument(first) ? await fragments.next() : undefined;
  const shape = chooseShape(first, { ...options, syntax, isOnlyEntry: second?.done === true });
  const peeked = second?.done === false ? [first, second.value] : [first];
  let hasKeys = false;
  for (const source of [peeked, fragments]) {
    for await (const fragment of source) {
      for (const entry of shape.read(fragment)) {
        hasKeys ||= "key" in entry;
        yield entry;
      }
    }
  }
  shape.end?.();
  const isEmptyMap = first.node.kind === "map" && first.node.members.length === 0;
  const isDetected = options.format === undefined || options.format === "yaml";
  if (!hasKeys && first.kind === "document" && !isEmptyMap && isDetected) {
    options.warn(
      first.node.line,
      `this is read as an export or listing that has no keys${MAP_HINT}`,
    );
  }
}
