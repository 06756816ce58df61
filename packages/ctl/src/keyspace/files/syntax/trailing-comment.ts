/** In YAML and .env files, " #" after a value without quotes starts a comment, and so cuts off `pass #word`. */
import { InputError } from "../input-error.ts";

/** `comment` starts with its "#". Only after a number or a boolean, "# text" cannot be meant as a part of the value. */
export function checkTrailingComment(value: string, comment: string, line: number): void {
  if (/^#[ \t]/.test(comment) && /^(?:true|false|-?\d+(?:\.\d+)?)$/.test(value)) return;
  const text =
    '" #" would cut off a value that has no quotes; put the value in quotes, with the "#" inside if it belongs to it';
  throw new InputError(line, text);
}
