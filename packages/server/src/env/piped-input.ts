/** Returns standard input, or undefined if that is a terminal. */
export function getPipedInput(): AsyncIterable<Uint8Array> | undefined {
  return process.stdin.isTTY ? undefined : process.stdin;
}
