/** An index image is invalid or cannot be written. The only consequence is a slower startup. */
export class ImageError extends Error {
  override readonly name = "ImageError";
}
