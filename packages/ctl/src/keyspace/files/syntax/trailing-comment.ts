/** In YAML and .env files, " #" after a value without quotes starts a comment, and so cuts off `pass #word`. */
import { InputError } from "../input-error.ts";

/** Set off as linters ask for, "  # text" is no part of a value that someone typed or pasted. */
const SET_OFF = /^(?:[ \t]{2,}|\t)#[ \t]/;
const NUMBER_OR_BOOLEAN = /^(?:true|false|-?\d+(?:\.\d+)?)$/;

/** `rest` is what follows the value, from the blanks before the "#". */
export function checkTrailingComment(value: string, rest: string, line: number): void {
  if (SET_OFF.test(rest) || (/^ #[ \t]/.test(rest) && NUMBER_OR_BOOLEAN.test(value))) return;
  const text =
    '" #" would cut off a value without quotes; put the value in quotes, or start a comment with two spaces and "# "';
  throw new InputError(line, text);
}
