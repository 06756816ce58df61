import { redact } from "./redact.ts";

/** An invalid value from an operator or client. The message gives the reason, and may quote the value without its secrets. */
export class ValueError extends Error {
  override readonly name: string = "ValueError";

  constructor(message: string, options?: ErrorOptions) {
    super(redact(message), options);
  }
}
