/** The fields of one entry, in any of the formats that list keys. */
import { parseInt64, parseUint64 } from "@kvorum/proto/go";
import { toSafeJson } from "../../../plain-json.ts";
import { InputError } from "@kvorum/proto/text";
import {
  isScalar,
  type MapMember,
  findMember,
  missingSpaceHint,
  type Node,
} from "../syntax/tree.ts";

const MAX_DISPLAYED_NAME_LENGTH = 40;

/** Returns undefined if the text has a lone surrogate, which UTF-8 cannot encode. */
export function encodeUtf8(text: string): Buffer | undefined {
  return /\p{Surrogate}/u.test(text) ? undefined : Buffer.from(text);
}

export class EntryFields {
  readonly line: number;
  readonly #members: readonly MapMember[];
  readonly #acceptsNumbers: boolean;

  /** With `acceptsNumbers`, a JSON number or boolean is read as its text, as in YAML. */
  constructor(node: Node, acceptsNumbers = false) {
    this.line = node.line;
    if (node.kind !== "map") {
      throw this.error(`expected an object with "key" and "value"${missingSpaceHint(node)}`);
    }
    this.#members = node.members;
    this.#acceptsNumbers = acceptsNumbers;
  }

  error(text: string): InputError {
    return new InputError(this.line, text);
  }

  get(name: string): Node | undefined {
    return findMember(this.#members, name);
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /** Rejects unknown and duplicate fields. `hint` is appended to the message for an unknown field. */
  allowOnly(known: ReadonlySet<string>, hint = ""): void {
    for (const { name, value } of this.#members) {
      if (!known.has(name)) {
        throw this.error(
          `unknown field ${toSafeJson(name.slice(0, MAX_DISPLAYED_NAME_LENGTH))}${hint}`,
        );
      }
      if (this.get(name) !== value) throw this.error(`duplicate field "${name}"; remove one`);
    }
  }

  /** `label` is the field's name in messages. */
  text(name: string, label: string = name): string {
    const node = this.get(name);
    if (node === undefined) throw this.error(`${label} is missing`);
    if (
      isScalar(node) &&
      (node.kind !== "literal" || (this.#acceptsNumbers && node.text !== "null"))
    ) {
      return node.text;
    }
    throw this.error(`${label} must be a quoted string`);
  }

  base64(name: string, label: string = name): Buffer {
    const text = this.text(name, label);
    const bytes = Buffer.from(text, "base64");
    const canonical = bytes.toString("base64");
    if (canonical === text || canonical === text.replaceAll(/\s/g, "")) return bytes;
    throw this.error(`${name} is not valid base64`);
  }

  /** Reads the bytes of `name` or of its base64 variant. Exactly one of the two must be present. */
  bytes(name: string): Buffer {
    const encoded = `${name}Base64`;
    if (this.has(encoded)) {
      if (this.has(name)) throw this.error(`${name} and ${encoded} are mutually exclusive`);
      return this.base64(encoded, name);
    }
    const bytes = encodeUtf8(this.text(name));
    if (bytes !== undefined) return bytes;
    throw this.error(`${name} is not valid text; specify it in base64 as ${encoded}`);
  }

  /** A negative ID may be written in unsigned form, as etcdctl prints it. */
  hexLease(): bigint {
    const node = this.get("lease");
    if (node === undefined) return 0n;
    const text =
      isScalar(node) && (node.kind !== "literal" || this.#acceptsNumbers) ? node.text : "";
    const id = parseInt64(text, 16).value ?? parseUint64(text, 16).value;
    if (id !== undefined) return BigInt.asIntN(64, id);
    throw this.error('lease must be a hexadecimal ID, such as "694d71ddacfda227"');
  }

  /** Reads a 64-bit integer, quoted or not. Returns 0 if the field is absent. */
  integer(name: string): bigint {
    const node = this.get(name);
    if (node === undefined) return 0n;
    const { value } = parseInt64(isScalar(node) ? node.text : "", 10);
    if (value !== undefined) return value;
    throw this.error(`${name} must be an integer written out in full`);
  }
}
