/** Writes YAML for people, with the lines of a value as lines, that every parser reads back exactly. */
import { parse, Scalar, type ScalarTag, stringify } from "yaml";
import { CONTROLS, escapedControl, type Fields } from "../plain-json.ts";

/** A text that is written like a JSON string: on one line, in double quotes. */
class EscapedText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const ESCAPED_TEXT: ScalarTag = {
  tag: "!escaped",
  default: true,
  identify: (value) => value instanceof EscapedText,
  resolve: (text) => text,
  stringify: ({ value }) =>
    JSON.stringify((value as EscapedText).text).replaceAll(/[\ufeff\ufffe\uffff]/g, escapedControl),
};

/** Quotes what YAML 1.1 takes for a number or a boolean, and never folds a line. */
const STYLE = {
  lineWidth: 0,
  compat: "yaml-1.1",
  aliasDuplicateObjects: false,
  customTags: [ESCAPED_TEXT],
};

/** The library garbles some texts that have such a line. */
const BLANK_LINE = /^[ \t]+$/m;
/** Characters that YAML forbids unless they are escaped. */
const NONCHARACTERS = /[\ufffe\uffff]/;
/** Without quotes, PyYAML rejects a tab, and takes the others for operators or times. The library misses some. */
const NEEDS_QUOTES =
  /\t|^(?:=|<<|\d{4}-\d\d?-\d\d?(?:[Tt]| +)\d\d?:\d\d:\d\d(?:\.\d*)?(?: *(?:Z|[-+]\d\d?(?::\d\d)?))?)$/;

function preferredScalar(text: string): Scalar {
  const scalar = new Scalar(text);
  if (text.search(CONTROLS) >= 0) scalar.type = Scalar.QUOTE_DOUBLE;
  return scalar;
}

/** Ends with a newline. Texts in `value` must have gone through `exactScalar`. */
export function yamlDocument(value: unknown): string {
  return stringify(value, STYLE).replaceAll(CONTROLS, escapedControl);
}

function survives(text: string): boolean {
  const written = yamlDocument({ text: preferredScalar(text) });
  const isPlain = written === `text: ${text}\n`;
  // libyaml takes a tab at the start of a block for indentation.
  if (isPlain || /^text: \|[+-]?[\n ]+\t/.test(written)) return false;
  try {
    return (parse(written, { schema: "failsafe" }) as Fields)["text"] === text;
  } catch {
    return false;
  }
}

/** A node for the text: in the library's style where that is exact, and escaped otherwise. */
export function exactScalar(text: string): Scalar {
  const isSuspect = BLANK_LINE.test(text) || NEEDS_QUOTES.test(text);
  const isExact = !NONCHARACTERS.test(text) && (!isSuspect || survives(text));
  return isExact ? preferredScalar(text) : new Scalar(new EscapedText(text));
}

export function yamlEntry(fields: Fields): string {
  const members = Object.entries(fields).map(([name, text]) => [name, exactScalar(text as string)]);
  return yamlDocument([Object.fromEntries(members)]);
}
