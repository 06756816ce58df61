/** Errors and warnings about YAML files. They never quote the file, because any value may be a password. */

/** Replacements for the messages of the `yaml` library that quote a value or give no remedy. */
const REASONS: Readonly<Record<string, string>> = {
  BAD_DQ_ESCAPE: "invalid escape sequence; double the backslash, or use single quotes",
  BAD_SCALAR_START: "a value starts with a reserved character; put it in quotes",
  TAG_RESOLVE_FAILED: 'a value starts with "!"; put it in quotes',
  MULTILINE_IMPLICIT_KEY:
    'expected "name: value", with an ordinary space after the colon; a comment starts with "#"',
  BAD_DIRECTIVE: "unsupported directive",
  BLOCK_AS_IMPLICIT_KEY:
    'Nested mappings must start on a new line; check the indentation, or put a value that contains ": " in quotes',
};

export const UNDEFINED_ALIAS =
  'a value starts with "*" but does not match an anchor; put it in quotes';
export const UNUSED_ANCHOR =
  'the word that starts with "&" is read as an anchor; if it is part of the value, put the value in quotes';
export const DROPPED_COMMENT =
  'the text from "#" is read as a comment; if it is part of the value, put the value in quotes, and otherwise start the comment with two spaces and "# "';
const UNKNOWN_TAG =
  'the word that starts with "!" is read as a tag, which is not supported; if it is part of the value, put the value in quotes';
const EMPTY_BLOCK =
  '"|" or ">" starts a block of text, but none follows; put the value in quotes, or write "" for an empty one';

export const MISSING_SPACE = 'a name needs a space after its colon, as in "name: value"';

interface YamlError {
  readonly code: string;
  readonly message: string;
  readonly pos: readonly [number, number];
}

/** The fields of a node or pair of the `yaml` library that locate it and its children. */
interface YamlTree {
  readonly type?: string;
  readonly flow?: boolean;
  readonly range?: readonly number[];
  readonly items?: readonly unknown[];
  readonly key?: unknown;
  readonly value?: unknown;
}

const UNCLOSED = /^Missing closing|^Flow .* end with a/;

/** Returns the offset of the quoted scalar or flow collection that ends at `end`. */
function findOpening(tree: unknown, end: number, isQuote: boolean): number | undefined {
  if (typeof tree !== "object" || tree === null) return undefined;
  const { type, flow, range, items, key, value } = tree as YamlTree;
  if (range?.[1] === end && (isQuote ? type?.startsWith("QUOTE") : flow) === true) return range[0];
  for (const child of items ?? [key, value]) {
    const offset = findOpening(child, end, isQuote);
    if (offset !== undefined) return offset;
  }
  return undefined;
}

/**
 * Returns the first error of a document. The library reports an unclosed quote or bracket where the text ends, and
 * after the errors in the text that it encloses.
 */
export function locateYamlError(
  errors: readonly YamlError[],
  root: unknown,
): { code: string; message: string; offset: number } | undefined {
  const [first] = errors;
  if (first === undefined) return undefined;
  const unclosed = errors.find(({ message }) => UNCLOSED.test(message));
  const opening =
    unclosed && findOpening(root, unclosed.pos[0], unclosed.message.endsWith("quote"));
  const isCause = unclosed !== undefined && opening !== undefined && opening <= first.pos[0];
  const { code, message } = isCause ? unclosed : first;
  return { code, message, offset: isCause ? opening : first.pos[0] };
}

export function describeYamlError(error: { code: string; message: string }): string {
  if (error.message.startsWith("Implicit map keys need")) return REASONS["MULTILINE_IMPLICIT_KEY"]!;
  // The library's other messages put the offending text after a colon.
  return REASONS[error.code] ?? error.message.split(/(?<=\w): |\n/)[0]!;
}

/** The fields of a node of the `yaml` library that hold text outside its value. */
interface YamlNode {
  readonly type?: string;
  readonly tag?: string;
  readonly source?: string;
  readonly range?: readonly number[] | null;
  readonly comment?: string | null;
  readonly commentBefore?: string | null;
}

const STANDARD_TAG =
  /^tag:yaml\.org,2002:(?:str|null|binary|(int|float|bool|timestamp|merge|value|map|seq|set|omap|pairs))$/;

const isEmptyBlock = ({ type, source }: YamlNode): boolean =>
  source === "" && type?.startsWith("BLOCK") === true;

/** Returns an error if the value would be lost, as `!pass` and `>5` are. `text` is what the node was parsed from. */
export function describeLostValue(node: YamlNode, text: string): string | undefined {
  const { tag, type, source, range } = node;
  if (isEmptyBlock(node) && /^.[+-]?\d/.test(text.slice(range?.[0], range?.[1]))) {
    return EMPTY_BLOCK;
  }
  // Some emitters put the non-specific tag "!" before quoted strings.
  if (tag === undefined || (tag === "!" && type !== "PLAIN")) return undefined;
  const [standard, nonEmptyType] = STANDARD_TAG.exec(tag) ?? [];
  const isLost = standard === undefined || (nonEmptyType !== undefined && source === "");
  return isLost ? UNKNOWN_TAG : undefined;
}

/** Returns a warning if text may have been meant as part of the value, as in `pass #word` or a lone `|`. */
export function describeDroppedText(node: YamlNode): string | undefined {
  if (isEmptyBlock(node)) return EMPTY_BLOCK;
  const comments = `${node.commentBefore ?? ""}\n${node.comment ?? ""}`;
  return node.type === "PLAIN" && /^\S/m.test(comments) ? DROPPED_COMMENT : undefined;
}
