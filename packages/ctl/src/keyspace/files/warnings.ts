/** Warnings about valid input that may not mean what its author intended. */
import { formatCount } from "./limits.ts";

/** The message never contains a value. */
export type Warn = (line: number, message: string) => void;

const LISTED_LINES_MAX = 10;

/** Groups warnings by message, so that a large file does not flood the terminal. */
export class Warnings {
  readonly #byMessage = new Map<string, { readonly lines: number[]; count: number }>();

  readonly add: Warn = (line, message) => {
    const group = this.#byMessage.getOrInsert(message, { lines: [], count: 0 });
    if (group.count++ < LISTED_LINES_MAX) group.lines.push(line);
  };

  format(fileName: string): string[] {
    return [...this.#byMessage].map(([message, { lines, count }]) => {
      const [first, ...others] = lines;
      const more = count > lines.length ? ` and ${formatCount(count - lines.length)} more` : "";
      const also = `(also on line${others.length > 1 ? "s" : ""} ${others.join(", ")}${more})`;
      return `${fileName}:${first}: ${message}${others.length > 0 ? ` ${also}` : ""}`;
    });
  }
}

/** The spacing that linters require: two spaces or a tab before "# ". */
const SPACED_COMMENT = /^(?:[ \t]{2,}|\t)#(?:\s|$)/;
const NUMBER_OR_BOOLEAN = /^(?:true|false|-?\d+(?:\.\d+)?)$/;

/** Reports whether `rest`, the text after an unquoted YAML or .env value, is a comment that may belong to the value. */
export function isAmbiguousComment(value: string, rest: string): boolean {
  if (!/^[ \t]+#/.test(rest) || SPACED_COMMENT.test(rest)) return false;
  return !(/^ #\s/.test(rest) && NUMBER_OR_BOOLEAN.test(value));
}
