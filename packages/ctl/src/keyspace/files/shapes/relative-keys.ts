/** Nested maps and .env files name their keys relative to `--prefix`. */
import { formatKey } from "../../../printers/format-key.ts";
import { InputError } from "@kvorum/proto/text";
import type { LocatedRecord } from "../record.ts";
import { encodeUtf8 } from "./entry-fields.ts";

export function requirePrefix(prefix: Uint8Array | undefined, fileKind: string): Buffer {
  if (prefix === undefined) {
    throw new InputError(
      undefined,
      `${fileKind} requires --prefix for its keys, such as --prefix /app/`,
    );
  }
  const bytes = Buffer.from(prefix);
  // "/app" would produce "/appname", and --prune would also match "/apple".
  if (!/[\p{L}\p{N}]$/u.test(bytes.toString())) return bytes;
  const suggested = formatKey(Buffer.concat([bytes, Buffer.from("/")]));
  throw new InputError(
    undefined,
    `the prefix of ${fileKind} must end with a separator: --prefix ${suggested}`,
  );
}

export function relativeRecord(
  prefix: Buffer,
  name: string,
  text: string,
  line: number,
): LocatedRecord {
  if (name.startsWith("/") && prefix.at(-1) === "/".charCodeAt(0)) {
    const problem = `a name that starts with "/" would produce a key with "//"; if the names are full keys, use --prefix ""`;
    throw new InputError(line, problem);
  }
  const [path, value] = [encodeUtf8(name), encodeUtf8(text)];
  if (path === undefined || value === undefined) {
    throw new InputError(line, "a lone surrogate is not valid text; remove the escape");
  }
  return { line, key: Buffer.concat([prefix, path]), value, lease: 0n };
}
