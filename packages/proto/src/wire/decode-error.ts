/** The bytes are not a valid message of the expected type. */
export class DecodeError extends Error {
  override readonly name: string = "DecodeError";
}
