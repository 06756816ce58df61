/**
 * JavaScript callers get no type errors. These checks reject an argument that would fail obscurely or change the meaning
 * of a call. They accept every other, because programs rely on how earlier releases converted or ignored it.
 */
import { isBytes, isPromise } from "@kvorum/proto";
import { findIntendedField } from "./find-intended-field.ts";

export type Fields = Readonly<Record<string, unknown>>;

export const CALL_OPTIONS: readonly string[] = [
  "timeoutMs",
  "signal",
  "parent",
  "retry",
  "onOutcomeUnknown",
  "endpoint",
  "hasLeader",
  "renewsTimeout",
  "withoutToken",
];

/** The error names the type of the value but not the value, which may be a secret. */
export function argumentError(name: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${name} must be ${expected}, got ${describeType(value)}`);
}

function describeType(value: unknown): string {
  if (value === undefined || value === null || Number.isNaN(value)) return String(value as null);
  if (isPromise(value)) return "a promise; await it first";
  if (Array.isArray(value)) return "an array";
  if (isBytes(value)) return "bytes";
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

export function hasFields(value: unknown): value is Fields {
  if (typeof value !== "object" || value === null) return false;
  return !Array.isArray(value) && !ArrayBuffer.isView(value) && !isPromise(value);
}

export function checkBytes(name: string, value: unknown): void {
  if (typeof value === "string" || isBytes(value)) return;
  if ((value as number[] | undefined)?.every?.((byte) => byte === (byte & 0xff))) return;
  throw argumentError(
    name,
    "a string or a Uint8Array, for example from String or JSON.stringify",
    value,
  );
}

export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== "function") throw argumentError(name, "a function", value);
}

/** Accepts any iterable but a text, which would be split into characters. */
export function toArray<Item>(name: string, items: Iterable<Item>): Item[] {
  if (Symbol.iterator in Object(items) && !(items && typeof items === "string")) return [...items];
  throw argumentError(name, "an array", items);
}

/** NaN, as from an unset variable, and a word such as "latest" mean the default. A text such as "5s" does not. */
export function checkNumber(name: string, value: unknown): void {
  if (typeof value === "number" || !Number.isNaN(Number(value ?? 0))) return;
  if (typeof value !== "string" || /\d/.test(value)) throw argumentError(name, "a number", value);
}

/** Accepts what the encoder converts exactly. A number cannot hold the 64 bits of an ID. */
export function checkId(name: string, value: unknown): void {
  if (typeof value === "bigint") return;
  try {
    BigInt.asUintN(64, value as bigint);
  } catch {
    throw argumentError(name, 'a bigint, such as 7n or BigInt("0x" + hex)', value);
  }
}

/**
 * Throws if a field of `input` stands for one of `known` that it lacks. An object with an unrelated field is the
 * program's own, such as its configuration, in which a similar name proves nothing. A falsy value asks for nothing.
 */
export function checkExtraFields(input: Fields, known: readonly string[]): void {
  let mistake: string | undefined;
  for (const name in input) {
    if (known.includes(name)) continue;
    const intended = findIntendedField(name, known);
    if (intended === undefined) return;
    if (input[name] && input[intended] === undefined)
      mistake ??= `unknown field ${name}; ${describeRemedy(intended)}`;
  }
  if (mistake !== undefined) throw new TypeError(mistake);
}

export function describeRemedy(field: string): string {
  if (field === "rangeEnd") return "set rangeEnd, for example with ...prefixRange(prefix)";
  return field === "lease" ? "set lease to the ID from lease.grant({ TTL })" : `set ${field}`;
}

/**
 * Checks the options of a call or a recipe. `known` lists their names. A method that serves as a callback gets an index
 * or the name of a signal in their place.
 */
export function checkCallOptions(options: unknown, known: readonly string[] = CALL_OPTIONS): void {
  if (isPromise(options)) throw argumentError("options", "an object", options);
  if (!hasFields(options)) return;
  if ("throwIfAborted" in options)
    throw new TypeError("options must be { signal }, not the signal");
  checkFields("options", options, known);
}

/** Checks an object for which the protocol has no schema. */
export function checkFields(label: string, input: unknown, known: readonly string[]): void {
  if (!hasFields(input)) {
    throw argumentError(label, `an object with fields of { ${known.join(", ")} }`, input);
  }
  for (const name of known) checkOption(name, input[name]);
  checkExtraFields(input, known);
}

function checkOption(name: string, value: unknown): void {
  if (name === "endpoint" && typeof (value ?? "") !== "string")
    throw argumentError(name, 'a string, such as "127.0.0.1:2379"', value);
  if (!value) return;
  if (name === "signal" && typeof (value as AbortSignal).addEventListener !== "function")
    throw argumentError(name, "an AbortSignal, such as controller.signal", value);
  if (/^(timeoutMs|ttlSeconds|attemptsMax)$/.test(name)) checkNumber(name, value);
  else if (name === "lease" || name === "leaseId") checkId(name, value);
  else if (name === "value") checkBytes(name, value);
}
