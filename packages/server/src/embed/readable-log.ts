/** Formats the logs of several members for one terminal. */

const RESET = "\u001b[0m";
const DIM = "\u001b[2m";
const LEVEL_COLORS: Readonly<Record<string, string>> = {
  warn: "\u001b[33m",
  error: "\u001b[31m",
  fatal: "\u001b[31m",
};
/** Cyan, magenta, green and blue, in rotation. */
const NAME_COLORS = ["\u001b[36m", "\u001b[35m", "\u001b[32m", "\u001b[34m"];

export interface LogSource {
  readonly name: string;
  /** Zero-based index of the member. Adjacent members get different colors. */
  readonly index: number;
}

/** Turns a line in console format into `name time level message fields caller`. */
export function readableLine(line: string, { name, index }: LogSource, hasColors: boolean): string {
  const paint = (color: string | undefined, text: string): string =>
    hasColors && color !== undefined ? `${color}${text}${RESET}` : text;
  const member = paint(NAME_COLORS[index % NAME_COLORS.length], name);
  const [, time, level = "", caller = "", rest = ""] =
    /^\S+T(\S+?)\d{3}Z\t(\w+)\t([^\t]*)\t([\s\S]*)\n$/.exec(line) ?? [];
  if (time === undefined) return `${member} ${line}`;
  const [message = "", ...fields] = rest.split("\t");
  const source = paint(DIM, caller);
  const text = [paint(LEVEL_COLORS[level], `${level.padEnd(5)} ${message}`), ...fields].join("  ");
  return `${member} ${paint(DIM, time)} ${text}  ${source}\n`;
}
