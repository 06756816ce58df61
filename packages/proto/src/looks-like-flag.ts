/**
 * Reports whether an argument is `--` or was probably meant as a flag, even a misspelled one. En and em dashes count,
 * because word processors substitute them for two hyphens. Negative numbers and `-` are values.
 */
export function looksLikeFlag(argument: string): boolean {
  return argument === "--" || /^[-–—]+\p{L}/u.test(argument);
}
