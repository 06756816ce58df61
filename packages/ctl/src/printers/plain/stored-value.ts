/** A key's value, which formats display according to its content: JSON, text, a Kubernetes object or binary data. */
import { isUtf8 } from "node:buffer";
import { attempt, toBuffer } from "@kvorum/proto";
import { textField } from "../format-key.ts";
import { JsonText } from "./json-text.ts";

const [BRACE, BRACKET] = [0x7b, 0x5b];
const WHITESPACE_BYTES: ReadonlySet<number> = new Set([0x20, 0x09, 0x0a, 0x0d]);

function isCompact(json: string): boolean {
  // The value may be nested too deeply for the stack.
  return attempt(() => JSON.stringify(JSON.parse(json))) === json;
}

/** The bytes alias the response buffer, so print the value before the next response arrives. */
export class StoredValue {
  readonly bytes: Buffer;

  constructor(bytes: Uint8Array) {
    this.bytes = toBuffer(bytes);
  }

  /** Undefined if the value is not valid UTF-8. */
  get text(): string | undefined {
    return isUtf8(this.bytes) ? this.bytes.toString("utf8") : undefined;
  }

  /**
   * The value as a JSON object or array. Scalars remain text, so that a value's type does not change when
   * "ten" is replaced with 10.
   */
  get json(): JsonText | undefined {
    const first = this.bytes.find((byte) => !WHITESPACE_BYTES.has(byte));
    const text = first === BRACE || first === BRACKET ? this.text : undefined;
    return text === undefined ? undefined : JsonText.parse(text);
  }

  /**
   * Embedded JSON loses its whitespace, its escapes and, in YAML, its number formatting. If that would change the
   * value, returns a `valueText` field with the exact text for `import`.
   */
  get exactFields(): Readonly<Record<string, unknown>> {
    const text = this.json?.text;
    return text === undefined || isCompact(text) ? {} : { valueText: text };
  }
}

/** Converts values for `--write-out=json`, which always prints them as strings. */
export function valuesAsText(json: unknown): unknown {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return json;
  const members = Object.entries(json).flatMap(([name, member]) =>
    member instanceof StoredValue
      ? Object.entries(textField(name, member.bytes))
      : [[name, member] as const],
  );
  return Object.fromEntries(members);
}
