/** The value of a key, which a format shows as what it holds: JSON, text, an object of Kubernetes, or bytes. */
import { isUtf8 } from "node:buffer";
import { textField } from "../key-text.ts";
import { JsonText } from "./json-text.ts";

const [BRACE, BRACKET] = [0x7b, 0x5b];
const SPACES: ReadonlySet<number> = new Set([0x20, 0x09, 0x0a, 0x0d]);

function isCompact(json: string): boolean {
  try {
    return JSON.stringify(JSON.parse(json)) === json;
  } catch {
    return false; // Nested too deeply for the stack.
  }
}

/** Its bytes belong to the response: print them before the next one comes. */
export class StoredValue {
  readonly bytes: Buffer;

  constructor(bytes: Uint8Array) {
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** Undefined for bytes that are no text. */
  get text(): string | undefined {
    return isUtf8(this.bytes) ? this.bytes.toString("utf8") : undefined;
  }

  /**
   * An object or an array in JSON. Numbers and other single words stay texts, so that a value does not change its
   * type when somebody writes 10 for "ten".
   */
  get json(): JsonText | undefined {
    const first = this.bytes.find((byte) => !SPACES.has(byte));
    const text = first === BRACE || first === BRACKET ? this.text : undefined;
    return text === undefined ? undefined : JsonText.parse(text);
  }

  /**
   * Embedded JSON loses its spacing, its escapes, and in YAML the spelling of numbers. Where that matters, this
   * field tells `import` the exact bytes.
   */
  get exactFields(): Readonly<Record<string, unknown>> {
    const text = this.json?.text;
    return text === undefined || isCompact(text) ? {} : { valueText: text };
  }
}

/** For `--write-out=json`, in which a value is always a text, whatever it holds. */
export function valuesAsText(json: unknown): unknown {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return json;
  const members = Object.entries(json).flatMap(([name, member]) =>
    member instanceof StoredValue
      ? Object.entries(textField(name, member.bytes))
      : [[name, member] as const],
  );
  return Object.fromEntries(members);
}
