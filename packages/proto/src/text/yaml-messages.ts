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
const DROPPED_TAG =
  'the word that starts with "!" is read as a tag and ignored; if it is part of the value, put the value in quotes';

export function describeYamlError(error: { code: string; message: string }): string {
  // The library's other messages put the offending text after a colon.
  return REASONS[error.code] ?? error.message.split(/(?<=\w): |\n/)[0]!;
}

/** The fields of a node of the `yaml` library that hold text outside its value. */
interface YamlNode {
  readonly type?: string;
  readonly tag?: string;
  readonly comment?: string | null;
  readonly commentBefore?: string | null;
}

/** Returns a warning if a tag or comment may have been meant as part of the value, as in `!pass` or `pass #word`. */
export function describeDroppedText(node: YamlNode): string | undefined {
  if (node.tag?.startsWith("tag:yaml.org,2002:") === false) return DROPPED_TAG;
  const comments = `${node.commentBefore ?? ""}\n${node.comment ?? ""}`;
  return node.type === "PLAIN" && /^\S/m.test(comments) ? DROPPED_COMMENT : undefined;
}
