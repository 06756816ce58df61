/** Writes readable YAML that round-trips exactly through any parser. Multi-line values are written as block scalars. */
import { attempt } from "@kvorum/proto";
import { parse, Scalar, type ScalarTag, stringify } from "yaml";
import { CONTROL_CHARACTERS, escapeControl, type Fields } from "../plain-json.ts";

/** A string that is written like a JSON string: on one line, in double quotes. */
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
    JSON.stringify((value as EscapedText).text).replaceAll(/[\ufeff\ufffe\uffff]/g, escapeControl),
};

/** Quotes strings that YAML 1.1 would parse as numbers or booleans, and never folds lines. */
const STRINGIFY_OPTIONS = {
  lineWidth: 0,
  compat: "yaml-1.1",
  aliasDuplicateObjects: false,
  customTags: [ESCAPED_TEXT],
};

/** The library corrupts some strings that contain a whitespace-only line. */
const BLANK_LINE = /^[ \t]+$/m;
/** Characters that YAML forbids unless they are escaped. */
const NONCHARACTERS = /[\ufffe\uffff]/;
/**
 * PyYAML rejects an unquoted tab, and parses "=", "<<" and timestamps as special values. The yaml library does not
 * quote all of these.
 */
const NEEDS_QUOTES =
  /\t|^(?:=|<<|\d{4}-\d\d?-\d\d?(?:[Tt]| +)\d\d?:\d\d:\d\d(?:\.\d*)?(?: *(?:Z|[-+]\d\d?(?::\d\d)?))?)$/;

function preferredScalar(text: string): Scalar {
  const scalar = new Scalar(text);
  if (text.search(CONTROL_CHARACTERS) >= 0) scalar.type = Scalar.QUOTE_DOUBLE;
  return scalar;
}

export interface YamlStyle {
  /** False aligns the dashes of a list with its key, as kubectl does. */
  readonly indentSeq?: boolean;
}

/** The result ends with a newline. Strings in `value` must have been passed through `exactScalar`. */
export function stringifyYaml(value: unknown, style?: YamlStyle): string {
  return stringify(value, { ...STRINGIFY_OPTIONS, ...style }).replaceAll(
    CONTROL_CHARACTERS,
    escapeControl,
  );
}

function roundTrips(text: string): boolean {
  const yaml = stringifyYaml({ text: preferredScalar(text) });
  const isPlain = yaml === `text: ${text}\n`;
  // libyaml treats a tab at the start of a block as indentation.
  if (isPlain || /^text: \|[+-]?[\n ]+\t/.test(yaml)) return false;
  return attempt(() => (parse(yaml, { schema: "failsafe" }) as Fields)["text"]) === text;
}

/** Returns a scalar in the library's default style if it round-trips exactly, and an escaped scalar otherwise. */
export function exactScalar(text: string): Scalar {
  const needsCheck = BLANK_LINE.test(text) || NEEDS_QUOTES.test(text);
  const isExact = !NONCHARACTERS.test(text) && (!needsCheck || roundTrips(text));
  return isExact ? preferredScalar(text) : new Scalar(new EscapedText(text));
}

export function formatYamlEntry(fields: Fields): string {
  const members = Object.entries(fields).map(([name, text]) => [name, exactScalar(text as string)]);
  return stringifyYaml([Object.fromEntries(members)]);
}
