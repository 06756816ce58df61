/** Parses the value of a command-line option, if it was given. */
export function parseCount(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} must be a positive integer`);
  return Number(text);
}
