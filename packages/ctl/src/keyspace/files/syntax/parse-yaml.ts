/** Parses one section with the YAML library. Enforces size limits and keeps the input out of error messages. */
import { Composer, CST, Lexer, LineCounter, type ParsedNode, Parser } from "yaml";
import { describeYamlError, InputError, locateYamlError } from "@kvorum/proto/text";
import { DEPTH_MAX, ENTRY_KEYS_MAX } from "../limits.ts";
import { tooDeepError, tooManyKeysError } from "./tree.ts";

export interface ParsedYaml {
  readonly text: string;
  /** Undefined if the section has only comments and document markers. */
  readonly root: ParsedNode | undefined;
  readonly lineAt: (offset: number) => number;
}

/**
 * In this schema every scalar is a string. The library's duplicate-key check is disabled because it takes
 * quadratic time.
 */
const OPTIONS = {
  schema: "failsafe",
  uniqueKeys: false,
  merge: false,
  resolveKnownTags: false,
} as const;

/** A name and a value for each key. */
const SCALARS_MAX = 2 * ENTRY_KEYS_MAX;
/** Comments and indentation also use memory. A `name: value` line has about four tokens per scalar. */
const TOKENS_MAX = 5 * SCALARS_MAX;

function* tokenize(
  text: string,
  lines: LineCounter,
  lineAt: ParsedYaml["lineAt"],
): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  let tokens = 0;
  let scalars = 0;
  for (const lexeme of new Lexer().lex(text)) {
    if (lexeme === CST.SCALAR || lexeme[0] === '"' || lexeme[0] === "'") scalars++;
    if (++tokens > TOKENS_MAX || scalars > SCALARS_MAX) {
      throw tooManyKeysError(lineAt(parser.offset));
    }
    // The stack also holds the document and the current scalar.
    if (parser.stack.length > DEPTH_MAX + 2) throw tooDeepError(lineAt(parser.offset));
    yield* parser.next(lexeme);
  }
  yield* parser.end();
}

function isEmpty(node: ParsedNode, text: string): boolean {
  const [start, end] = node.range;
  return text.slice(start, end) === "" && node.tag === undefined && node.anchor === undefined;
}

export function parseYaml(text: string, firstLine: number): ParsedYaml {
  const lines = new LineCounter();
  const lineAt = (offset: number): number =>
    firstLine - 1 + Math.max(1, lines.linePos(offset).line);
  let root: ParsedNode | undefined;
  const tokens = tokenize(text, lines, lineAt);
  for (const { errors, contents } of new Composer(OPTIONS).compose(tokens, true, text.length)) {
    const error = locateYamlError(errors, contents);
    // An error at the very end belongs to this section's last line, not to the next section.
    if (error) {
      throw new InputError(
        lineAt(Math.min(error.offset, text.length - 1)),
        `not valid YAML: ${describeYamlError(error)}`,
      );
    }
    if (contents === null || isEmpty(contents, text)) continue;
    if (root !== undefined) {
      throw new InputError(
        lineAt(contents.range[0]),
        'not valid YAML: put "---" on a line of its own',
      );
    }
    root = contents;
  }
  return { text, root, lineAt };
}
