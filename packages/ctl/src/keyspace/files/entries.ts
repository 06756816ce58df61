/** Selects the parser for the input and reads its entries. */
import { MIB } from "./limits.ts";
import { peek } from "./peek.ts";
import type { FileEntry } from "./record.ts";
import { chooseShape, type ReadOptions } from "./shapes/choose-shape.ts";
import { relativeRecord, requirePrefix } from "./shapes/relative-keys.ts";
import type { Shape } from "./shapes/shape.ts";
import { ASSIGNMENT, parseEnv } from "./syntax/env.ts";
import { jsonFragments } from "./syntax/json-fragments.ts";
import { isJson } from "../../plain-json.ts";

export interface EntryOptions extends ReadOptions {
  /** True if the file name ends with ".env", so that a malformed first line is not mistaken for YAML. */
  readonly isEnvByName: boolean;
}

type Syntax = "json" | "yaml" | "env";

/** Enough to get past leading comments. */
const SNIFFED_LENGTH = 64 * 1024;
/** Up to this size, bracketed input that is not valid JSON is tried as flow-style YAML, which cannot be streamed. */
const FLOW_YAML_LENGTH_MAX = 4 * MIB;

const loadYaml = () => import("./syntax/yaml-fragments.ts");

function detectSyntax(start: string, { format, isEnvByName }: EntryOptions): Syntax {
  if (format === "env" || format === "yaml") return format;
  if (format === "json" || format === "jsonl" || /^\s*(?:[{[]|$)/.test(start)) return "json";
  const first = start.split(/[\r\n]/).find((line) => !/^\s*(?:#|$)/.test(line)) ?? "";
  return format === undefined && (isEnvByName || ASSIGNMENT.test(first)) ? "env" : "yaml";
}

async function sniff(
  text: AsyncGenerator<string>,
  options: EntryOptions,
): Promise<{ syntax: Syntax; chunks: AsyncGenerator<string> }> {
  const { head, stream } = await peek(text, SNIFFED_LENGTH);
  const start = head.join("");
  const syntax = detectSyntax(start, options);
  const { format } = options;
  const mayBeFlow =
    format !== "json" && format !== "jsonl" && /^\s*(?:\[|\{\s*[a-z'])/i.test(start);
  if (syntax !== "json" || !mayBeFlow) return { syntax, chunks: stream };
  const longer = await peek(stream, FLOW_YAML_LENGTH_MAX);
  const fullText = longer.isComplete ? longer.head.join("") : undefined;
  const isFlow = fullText !== undefined && !isJson(fullText) && (await loadYaml()).isYaml(fullText);
  return { syntax: isFlow ? "yaml" : "json", chunks: longer.stream };
}

async function* parseEnvEntries(
  chunks: AsyncIterable<string>,
  options: ReadOptions,
): AsyncGenerator<FileEntry> {
  let prefix: Buffer | undefined;
  for await (const { name, value, line } of parseEnv(chunks)) {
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
  const parseChunks = syntax === "json" ? jsonFragments : (await loadYaml()).yamlFragments;
  let shape: Shape | undefined;
  for await (const fragment of parseChunks(chunks, options.format !== "map")) {
    shape ??= chooseShape(fragment, options);
    for (const entry of shape.read(fragment)) yield entry;
  }
  shape?.end?.();
}
