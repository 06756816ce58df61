/**
 * True for an argument that was probably meant as a flag, known or misspelled, and for `--`. Word processors turn two
 * hyphens into a dash, so dashes count. Negative numbers and `-` are values.
 */
export function looksLikeFlag(argument: string): boolean {
  return argument === "--" || /^[-–—]+\p{L}/u.test(argument);
}
