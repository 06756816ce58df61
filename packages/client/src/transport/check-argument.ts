/** JavaScript callers get no type errors. These checks reject an argument of the wrong type, and a misspelled field. */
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
  throw argumentError(
    name,
    "a string or a Uint8Array, for example from String or JSON.stringify",
    value,
  );
}

export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== "function") throw argumentError(name, "a function", value);
}

export function checkArray(name: string, value: unknown): asserts value is readonly unknown[] {
  if (!Array.isArray(value)) throw argumentError(name, "an array", value);
}

export function checkNumber(name: string, value: unknown): void {
  if (typeof value !== "number" || Number.isNaN(value))
    throw argumentError(name, "a number", value);
}

export function checkBoolean(name: string, value: unknown): void {
  if (typeof value !== "boolean") throw argumentError(name, "true or false", value);
}

/** A number cannot hold the 64 bits of an ID. */
export function checkId(name: string, value: unknown): void {
  if (typeof value !== "bigint")
    throw argumentError(name, 'a bigint, such as 7n or BigInt("0x" + hex)', value);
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

/** Checks the options of a call or a recipe. `known` lists their names. */
export function checkCallOptions(options: unknown, known: readonly string[] = CALL_OPTIONS): void {
  if (options === undefined) return;
  if (hasFields(options) && "throwIfAborted" in options)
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

const NUMBER_OPTION = /(Ms|Seconds|Bytes|Max)$/;
const BOOLEAN_OPTION =
  /^(failFast|hasLeader|insecureSkipVerify|prevKv|readReplica|renewsTimeout|requeue|sequential|withoutToken)$/;

export function checkOption(name: string, value: unknown): void {
  if (value === undefined) return;
  if (name === "endpoint" && typeof value !== "string")
    throw argumentError(name, 'a string, such as "127.0.0.1:2379"', value);
  if (name === "signal" && typeof (value as AbortSignal | null)?.addEventListener !== "function")
    throw argumentError(name, "an AbortSignal, such as controller.signal", value);
  if (NUMBER_OPTION.test(name)) checkNumber(name, value);
  else if (BOOLEAN_OPTION.test(name)) checkBoolean(name, value);
  else if (name === "lease" || name === "leaseId") checkId(name, value);
  else if (name === "value") checkBytes(name, value);
}
