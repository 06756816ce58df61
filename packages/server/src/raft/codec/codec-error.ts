/** The input is not a valid encoding: it is truncated, out of range, or has trailing bytes. */
export class CodecError extends Error {
  override readonly name = "CodecError";
}
