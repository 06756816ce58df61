/** An invalid value from an operator or client. The message gives the reason. */
export class ValueError extends Error {
  override readonly name: string = "ValueError";
}

/** Quotes a string like Go's `%q`. */
export function quote(text: string): string {
  return JSON.stringify(text);
}
