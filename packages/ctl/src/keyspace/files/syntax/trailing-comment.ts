/** In YAML and .env files, " #" after an unquoted value starts a comment, which would truncate `pass #word`. */
import { InputError } from "../input-error.ts";

/** A comment with the spacing that linters require (two spaces or a tab before "# ") is assumed to be intentional. */
const SPACED_COMMENT = /^(?:[ \t]{2,}|\t)#[ \t]/;
const NUMBER_OR_BOOLEAN = /^(?:true|false|-?\d+(?:\.\d+)?)$/;

/** `rest` is the text after the value, including the whitespace before the "#". */
export function checkTrailingComment(value: string, rest: string, line: number): void {
  if (SPACED_COMMENT.test(rest) || (/^ #[ \t]/.test(rest) && NUMBER_OR_BOOLEAN.test(value))) return;
  const message =
    '" #" would truncate an unquoted value; quote the value, or start a comment with two spaces and "# "';
  throw new InputError(line, message);
}
