/** Reads a value of the configuration file as its flag's kind requires. */
import { parseDurationMs } from "@kvorum/proto";
import { quote, ValueError } from "../lib/value-error.ts";
import type { FlagDefinition } from "./flags/definition.ts";
import type { FlagKind } from "./flags/flag-kinds.ts";
import { unitHint } from "./flags/flag-units.ts";
import type { YamlValue } from "./yaml-file.ts";

/** The boolean words of YAML 1.1, which etcd's library accepts. */
const TRUTHS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(["y", "yes", "true", "on"].map((word) => [word, "true"])),
  ...Object.fromEntries(["n", "no", "false", "off"].map((word) => [word, "false"])),
};
/** A word in lower case, in capitals, or with one capital at the start. */
const WORD = /^(?:[a-z]+|[A-Z][a-z]*|[A-Z]+)$/;
const FLOAT = /^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$/;
const FLOAT_MAX = 1e21;

/** Settings that the file writes as lists. Other lists are texts with commas. */
const LISTS: ReadonlySet<string> = new Set([
  "log-outputs",
  "cipher-suites",
  "discovery-endpoints",
  "client-cert-allowed-cn",
  "client-cert-allowed-hostname",
  "peer-cert-allowed-cn",
  "peer-cert-allowed-hostname",
]);

const INTEGERS: ReadonlySet<FlagKind> = new Set(["int", "uint", "uint32", "duration"]);

/** Returns the value as the flag's text, or as a list if the file has one. Throws `ValueError`. */
export function readFileValue(flag: FlagDefinition, value: YamlValue): string | readonly string[] {
  if (LISTS.has(flag.name)) return listOf(value);
  if (value.kind !== "text") throw expected("one value", value);
  if (flag.kind === "bool") return truthOf(value);
  if (INTEGERS.has(flag.kind)) return integerOf(flag, value);
  return value.text;
}

/** A string that YAML 1.1 and 1.2 both read as a string without quotes. */
const PLAIN = /^(?!(?:y|n|on|no|off|yes|true|false|null)$)[a-z/][\w./:=-]*$/i;

/** Writes a flag's value for the configuration file. `readFileValue` converts it back. */
export function writeFileValue(flag: FlagDefinition, text: string): string {
  if (LISTS.has(flag.name)) return `[${text}]`;
  if (flag.kind === "bool" || INTEGERS.has(flag.kind) || PLAIN.test(text)) return text;
  return /["\\]/.test(text) ? `'${text.replaceAll("'", "''")}'` : `"${text}"`;
}

type YamlText = Extract<YamlValue, { kind: "text" }>;

function expected(what: string, value: YamlValue, hint: string = ""): ValueError {
  const given = value.kind === "text" ? quote(value.text) : `a ${value.kind}`;
  return new ValueError(`${what} is expected, not ${given}${hint}`);
}

function listOf(value: YamlValue): readonly string[] {
  if (value.kind !== "list") {
    const hint = value.kind === "text" ? `; write [${value.text}]` : "";
    throw expected("a list", value, hint);
  }
  const texts = value.items.map((item) => {
    if (item.kind === "text") return item.text;
    throw expected("a text in the list", item);
  });
  return [...new Set(texts)].sort();
}

function truthOf(value: YamlText): string {
  const truth = WORD.test(value.text) ? TRUTHS[value.text.toLowerCase()] : undefined;
  if (truth !== undefined && !value.isQuoted) return truth;
  throw expected("true or false", value, truth === undefined ? "" : " in quotes");
}

/** A plain number means what it means to etcd: for a duration, nanoseconds. */
function integerOf(flag: FlagDefinition, value: YamlText): string {
  const { text, isQuoted } = value;
  const isDuration = flag.kind === "duration";
  const integer = parseYamlInteger(text);
  if (integer !== undefined && !isQuoted) return isDuration ? `${integer}ns` : String(integer);
  const hasUnit = isDuration
    ? parseDurationMs(text) !== undefined
    : (flag.normalize?.(text) ?? text) !== text;
  if (hasUnit) return text;
  const number = isDuration ? "a whole number of nanoseconds" : "a whole number";
  const withUnit = integer === undefined ? unitHint(flag) : undefined;
  if (withUnit !== undefined) throw expected(`${number} or ${withUnit}`, value);
  throw expected(number, value, isQuoted ? " in quotes" : "");
}

/** Integers may have a base (`0x`, or `0` for octal), underscores, or an exponent. */
function parseYamlInteger(text: string): bigint | undefined {
  if (!/^[-+]?[.0-9]/.test(text)) return undefined;
  const digits = text.replaceAll("_", "");
  const magnitude = digits.replace(/^[-+]/, "");
  const sign = digits.startsWith("-") ? -1n : 1n;
  if (/^0[0-7]+$/.test(magnitude)) return sign * BigInt(`0o${magnitude}`);
  if (/^(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO][0-7]+|[1-9][0-9]*)$/.test(magnitude)) {
    return sign * BigInt(magnitude);
  }
  const float = FLOAT.test(digits) ? Number(digits) : Number.NaN;
  return Number.isInteger(float) && Math.abs(float) < FLOAT_MAX ? BigInt(float) : undefined;
}
