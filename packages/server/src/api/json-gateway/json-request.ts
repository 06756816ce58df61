/**
 * Decodes protobuf JSON requests like etcd's gateway, following the rules and error messages of Go's
 * `protojson`. Unknown fields are ignored.
 */
import {
  Compare,
  type FieldInfo,
  MESSAGE_DEPTH_MAX,
  type MessageType,
  setExact,
} from "@kvorum/proto";
import type { Meter, Steps } from "../../base/lib/steps.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { JsonCursor, type Token } from "./json-cursor.ts";
import { getSchema } from "./json-message.ts";
import { checkJson, VALUES_PER_STEP } from "./json-syntax.ts";

type AnyType = MessageType<unknown>;

/**
 * As in etcd, an unknown enum name is normally treated as unset. These messages reject it instead, because
 * the default would change the comparison and the transaction could write by mistake.
 */
const STRICT_ENUM_TYPES: ReadonlySet<AnyType> = new Set([Compare as AnyType]);

const fieldsByName = new Map<AnyType, ReadonlyMap<string, FieldInfo>>();

/** Returns the fields indexed by both their .proto name and their JSON name. */
function getFieldsByName(type: AnyType): ReadonlyMap<string, FieldInfo> {
  const cached = fieldsByName.get(type);
  if (cached !== undefined) return cached;
  const fields = getSchema(type);
  const byName = new Map([
    ...fields.map((field) => [field.name, field] as const),
    ...fields.map((field) => [toJsonName(field), field] as const),
  ]);
  fieldsByName.set(type, byName);
  return byName;
}

function toJsonName({ name }: FieldInfo): string {
  return name.replaceAll(/_+(.?)/g, (_all, next: string) => next.toUpperCase());
}

/** Throws a `ValueError` with the position if the bytes are not valid JSON or do not match the message type. */
export function* readRequest(type: AnyType, json: Buffer, meter: Meter): Steps<unknown> {
  meter.count(0, json.length);
  yield* checkJson(json, meter);
  return yield* new RequestReader(new JsonCursor(json), meter).message(type, 0);
}

class RequestReader {
  readonly #json: JsonCursor;
  readonly #meter: Meter;
  #values = 0;

  constructor(json: JsonCursor, meter: Meter) {
    this.#json = json;
    this.#meter = meter;
  }

  *message(type: AnyType, depth: number): Steps<unknown> {
    if (depth > MESSAGE_DEPTH_MAX) throw new ValueError("proto: exceeded max recursion depth");
    this.#open("{");
    const fields = getFieldsByName(type);
    const seen = new Set<FieldInfo>();
    const init: Record<string, unknown> = {};
    const setOneofs = new Set<string>();
    for (let name = this.#json.next(); name.kind !== "}"; name = this.#json.next()) {
      if (this.#endsStep()) yield;
      const field = fields.get(this.#json.decodeString(name));
      if (field === undefined) {
        yield* this.#skip();
        continue;
      }
      if (seen.has(field)) throw this.#tokenError(name, "duplicate field");
      seen.add(field);
      if (this.#skipNull()) continue;
      if (field.oneof !== undefined && setOneofs.has(field.oneof)) {
        const oneof = `oneof ${type.typeName}.${field.oneof} is already set`;
        throw this.#json.error(name, `error parsing ${this.#json.rawText(name)}, ${oneof}`);
      }
      if (field.oneof !== undefined) setOneofs.add(field.oneof);
      const value = field.repeated
        ? yield* this.#list(type, field, depth)
        : yield* this.#value(type, field, depth);
      if (value !== undefined) init[field.localName] = value;
    }
    const message = type.create(init as Partial<unknown>) as Record<string, number>;
    for (const { bigint, localName } of seen) {
      const value = init[localName];
      if (!bigint && typeof value === "bigint") setExact(message, localName, value);
    }
    return message;
  }

  #endsStep(): boolean {
    if (++this.#values % VALUES_PER_STEP !== 0) return false;
    this.#meter.count(VALUES_PER_STEP);
    return true;
  }

  /** Skips a value. Strings inside it are still validated. */
  *#skip(): Steps<void> {
    let depth = 0;
    do {
      const token = this.#json.next();
      if (token.kind === "string") this.#json.decodeString(token);
      else if (token.kind === "{" || token.kind === "[") depth++;
      else if (token.kind === "}" || token.kind === "]") depth--;
      if (this.#endsStep()) yield;
    } while (depth > 0);
  }

  #tokenError(token: Token, what: string): ValueError {
    return this.#json.error(token, `${what} ${this.#json.rawText(token)}`);
  }

  #open(bracket: "{" | "["): void {
    const token = this.#json.next();
    if (token.kind === bracket) return;
    throw this.#json.syntaxError(token, `unexpected token ${this.#json.rawText(token)}`);
  }

  /** Skips a `null`, which leaves a field unset. */
  #skipNull(): boolean {
    const token = this.#json.peek();
    const isNull = token.kind === "literal" && this.#json.rawText(token) === "null";
    if (isNull) this.#json.next();
    return isNull;
  }

  *#list(type: AnyType, field: FieldInfo, depth: number): Steps<unknown[]> {
    const values: unknown[] = [];
    this.#open("[");
    while (this.#json.peek().kind !== "]") {
      if (this.#endsStep()) yield;
      const value = yield* this.#value(type, field, depth);
      if (value !== undefined) values.push(value);
    }
    this.#json.next();
    return values;
  }

  /** Returns undefined for a value that is treated as unset. */
  *#value(type: AnyType, field: FieldInfo, depth: number): Steps<unknown> {
    if (field.kind === "message") return yield* this.message(field.messageType!, depth + 1);
    const token = this.#json.next();
    if (field.kind === "enum" && token.kind === "string" && !STRICT_ENUM_TYPES.has(type)) {
      return getEnumValue(field, this.#json.decodeString(token));
    }
    const value = this.#scalar(field, token);
    if (value !== undefined) return value;
    const what = `${field.kind} field ${toJsonName(field)}`;
    throw this.#tokenError(token, `invalid value for ${what}:`);
  }

  #scalar(field: FieldInfo, token: Token): unknown {
    const text = token.kind === "string" ? this.#json.decodeString(token) : undefined;
    switch (field.kind) {
      case "message":
        return undefined;
      case "string":
        return text;
      case "bytes":
        return text === undefined ? undefined : parseBase64(text);
      case "bool":
        return token.kind === "literal" ? BOOLEANS[this.#json.rawText(token)] : undefined;
      case "enum":
        if (text !== undefined) return getEnumValue(field, text);
        return this.#integer({ ...field, kind: "int32", bigint: false }, token);
      default:
        return this.#integer(field, token);
    }
  }

  /** Reads an integer written as either a number or a string. A single one that a double would round stays a bigint. */
  #integer({ kind, bigint, repeated }: FieldInfo, token: Token): number | bigint | undefined {
    const text =
      token.kind === "string" ? this.#json.decodeString(token) : this.#json.rawText(token);
    const integer = parseInteger(text, kind);
    if (integer === undefined || bigint) return integer;
    return repeated || Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
  }
}

function getEnumValue({ enumType }: FieldInfo, name: string): number | undefined {
  return enumType !== undefined && Object.hasOwn(enumType, name) ? enumType[name] : undefined;
}

const BOOLEANS: Readonly<Record<string, boolean>> = { true: true, false: false };

/**
 * Node.js silently skips invalid base64 characters, so this detects them by checking the decoded length. The result is
 * not pooled, because a watch or a lock keeps its request.
 */
function decodeDigits(digits: string): Buffer | undefined {
  const bytes = Buffer.allocUnsafeSlow(Math.floor((digits.length * 3) / 4));
  const isComplete = digits.length % 4 !== 1 && bytes.write(digits, "base64") === bytes.length;
  return isComplete ? bytes : undefined;
}

/**
 * Returns undefined if the text is invalid.
 *
 * Decodes standard or URL-safe base64, but not a mix of the two. Line breaks are ignored, with one quirk copied from
 * Go: padding is required if the length including line breaks is a multiple of four, and rejected otherwise.
 */
function parseBase64(text: string): Buffer | undefined {
  const has = (character: string): boolean => text.includes(character);
  if ((has("-") || has("_")) && (has("+") || has("/"))) return undefined;
  const digits = has("\n") || has("\r") ? text.replaceAll(/[\r\n]/g, "") : text;
  if (text.length % 4 !== 0) return decodeDigits(digits);
  return digits.length % 4 === 0 ? decodeDigits(digits.replace(/={1,2}$/, "")) : undefined;
}

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** A 64-bit integer has at most 20 digits. The length limit leaves ample room for other notations. */
const [DIGITS_MAX, LENGTH_MAX] = [20, 100];

/** Parses a JSON number with an integer value, in any notation, such as `1e3` or `5.0`. */
function parseIntegral(text: string): bigint | undefined {
  const parts = text.length > LENGTH_MAX ? null : NUMBER.exec(text);
  if (parts === null) return undefined;
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = parts;
  const decimals = fraction.replace(/0+$/, "");
  const digits = (whole + decimals).replace(/^0+/, "");
  if (digits === "") return 0n;
  const shift = Number(exponent) - decimals.length;
  if (digits.length + shift > DIGITS_MAX) return undefined;
  if (shift >= 0) return BigInt(sign + digits + "0".repeat(shift));
  return /^0+$/.test(digits.slice(shift)) ? BigInt(sign + digits.slice(0, shift)) : undefined;
}

const BOUNDS: Readonly<Record<string, readonly [bigint, bigint]>> = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};

/** Returns undefined if the text is not an integer in the range of `kind`. */
function parseInteger(text: string, kind: string): bigint | undefined {
  const integer = parseIntegral(text);
  const [min, max] = BOUNDS[kind]!;
  return integer !== undefined && integer >= min && integer <= max ? integer : undefined;
}
