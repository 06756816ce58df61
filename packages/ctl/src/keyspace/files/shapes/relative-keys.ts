/** Nested maps and .env files name their keys relative to `--prefix`. */
import { shown } from "../../../printers/key-text.ts";
import { InputError } from "../input-error.ts";
import type { PlacedRecord } from "../record.ts";
import { utf8Of } from "./entry-fields.ts";

/** `what` names the kind of file. */
export function requirePrefix(prefix: Uint8Array | undefined, what: string): Buffer {
  if (prefix === undefined) {
    throw new InputError(
      undefined,
      `${what} needs --prefix to say where its keys go, such as --prefix /app/`,
    );
  }
  const bytes = Buffer.from(prefix);
  // "/app" would give "/appname", and --prune would reach "/apple".
  if (!/[\p{L}\p{N}]$/u.test(bytes.toString())) return bytes;
  const suggested = shown(Buffer.concat([bytes, Buffer.from("/")]));
  throw new InputError(
    undefined,
    `the prefix of ${what} must end with a separator: --prefix ${suggested}`,
  );
}

export function relativeRecord(
  prefix: Buffer,
  name: string,
  text: string,
  line: number,
): PlacedRecord {
  if (name.startsWith("/") && prefix.at(-1) === "/".charCodeAt(0)) {
    const problem = `a name that starts with "/" would give a key with "//"; for names that are whole keys, give --prefix ""`;
    throw new InputError(line, problem);
  }
  const [path, value] = [utf8Of(name), utf8Of(text)];
  if (path === undefined || value === undefined) {
    throw new InputError(line, "half of a surrogate pair is not valid text; remove the escape");
  }
  return { line, key: Buffer.concat([prefix, path]), value, lease: 0n };
}
