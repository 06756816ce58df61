/**
 * JavaScript callers get no type errors. These checks reject an argument that would fail obscurely or change the meaning
 * of a call, and accept every other: numeric strings, and extra fields that resemble no missing one.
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
  if (Array.isArray(value) && value.every((byte: number) => byte === (byte & 0xff))) return;
  throw argumentError(
    name,
    "a string or a Uint8Array, for example from String or JSON.stringify",
    value,
  );
}

export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== "function") throw argumentError(name, "a function", value);
}

/** Accepts any iterable but a string, which would be split into characters. */
export function toArray<Item>(name: string, items: Iterable<Item>): Item[] {
  if (typeof items === "object" && items !== null && Symbol.iterator in items) return [...items];
  throw argumentError(name, "an array", items);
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

/** Throws if `name`, which is none of `known`, stands for one that `input` lacks. A falsy value asks for nothing. */
export function checkExtraField(input: Fields, name: string, known: readonly string[]): void {
  const intended = input[name] ? findIntendedField(name, known) : undefined;
  if (intended === undefined || input[intended] !== undefined) return;
  throw new TypeError(`unknown field ${name}; ${describeRemedy(intended)}`);
}

export function describeRemedy(field: string): string {
  if (field === "rangeEnd") return "set rangeEnd, for example with ...prefixRange(prefix)";
  return field === "lease" ? "set lease to the ID from lease.grant({ TTL })" : `set ${field}`;
}

/** Checks the options of a call or a recipe. `known` lists their names. */
export function checkCallOptions(options: unknown, known: readonly string[] = CALL_OPTIONS): void {
  if (!options) return;
  if (!hasFields(options)) {
    throw argumentError("options", "an object, such as { timeoutMs: 5000 }", options);
  }
  if ("throwIfAborted" in options)
    throw new TypeError("options must be { signal }, not the signal");
  checkFields("options", options, known);
}

/** Checks an object for which the protocol has no schema. */
export function checkFields(label: string, input: unknown, known: readonly string[]): void {
  if (!hasFields(input)) {
    throw argumentError(label, `an object with fields of { ${known.join(", ")} }`, input);
  }
  for (const name in input) {
    if (known.includes(name)) checkOption(name, input[name]);
    else checkExtraField(input, name, known);
  }
}

function checkOption(name: string, value: unknown): void {
  if (value === undefined || value === null) return;
  // `Number(process.env.TIMEOUT)` is NaN if the variable is unset, which means no timeout.
  if (name === "timeoutMs" && Number.isNaN(value)) return;
  switch (name) {
    case "timeoutMs":
    case "ttlSeconds":
    case "attemptsMax":
      if (Number.isNaN(Number(value))) throw argumentError(name, "a number", value);
      return;
    case "signal":
      if (typeof (value as AbortSignal).addEventListener === "function") return;
      throw argumentError(name, "an AbortSignal, such as controller.signal", value);
    case "endpoint":
      if (typeof value === "string") return;
      throw argumentError(name, 'a string, such as "127.0.0.1:2379"', value);
    case "lease":
    case "leaseId":
      return checkId(name, value);
    case "value":
      return checkBytes(name, value);
    default:
  }
}
