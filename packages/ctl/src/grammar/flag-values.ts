/** Parses flag values and provides typed access to them by flag name. */
import {
  hideEndpointPasswords,
  parseDuration,
  parseDurationMs,
  parseSizeWithUnit,
} from "@kvorum/proto";
import {
  formatDuration,
  formatDurationError,
  MILLISECOND,
  parseBool,
  type Parsed,
  parseInt64,
  parseUint64,
  toSafeNumber,
} from "@kvorum/proto/go";
import type { FlagKind, FlagSpec, FlagValue } from "./command-spec.ts";

const ZERO: Readonly<Record<FlagKind, FlagValue>> = {
  bool: false,
  string: "",
  strings: [],
  int: 0,
  uint: 0n,
  duration: 0,
};

/** A password in an endpoint is never used, so it is hidden before any output or file can get it. */
const ENDPOINT_FLAGS: ReadonlySet<string> = new Set(["endpoints", "against"]);

export function defaultValue(flag: FlagSpec): FlagValue {
  return flag.default ?? ZERO[flag.kind];
}

export function isDefaultZero(flag: FlagSpec): boolean {
  const value = defaultValue(flag);
  return Array.isArray(value) ? value.length === 0 : value === ZERO[flag.kind];
}

/** Parses one CSV record. A field may be enclosed in double quotes. */
function parseList(text: string): Parsed<readonly string[]> {
  if (text === "") return { value: [] };
  const fields: string[] = [];
  const field = /(?:"((?:[^"]|"")*)"|([^",]*))(,|$)/y;
  let last = ",";
  while (last === ",") {
    const found = field.exec(text);
    if (found === null) {
      const column = text.indexOf('"', field.lastIndex) + 1;
      return { error: `parse error on line 1, column ${column}: bare " in non-quoted-field` };
    }
    fields.push(found[1]?.replaceAll('""', '"') ?? found[2] ?? "");
    last = found[3] ?? "";
  }
  return { value: fields };
}

/** Parses a flag's value. The error messages match Go's. */
export function parseFlagValue(flag: FlagSpec, rawText: string): Parsed<FlagValue> {
  const text = ENDPOINT_FLAGS.has(flag.name)
    ? hideEndpointPasswords(rawText)
    : normalizeUnit(flag, rawText);
  switch (flag.kind) {
    case "bool":
      return parseBool(text);
    case "string":
      return { value: text };
    case "strings":
      return flag.isUnsplit === true ? { value: [text] } : parseList(text);
    case "int": {
      const parsed = parseInt64(text, 0);
      return parsed.error === undefined ? { value: toSafeNumber(parsed.value) } : parsed;
    }
    case "uint":
      return parseUint64(text, 0);
    case "duration": {
      const parsed = parseDuration(text);
      if (parsed.failure !== undefined) return { error: formatDurationError(text, parsed) };
      return { value: parsed.nanoseconds };
    }
  }
}

/** Formats a value as Go does. */
export function formatFlagValue(kind: FlagKind, value: FlagValue): string {
  if (kind === "duration") return formatDuration(Number(value));
  return Array.isArray(value) ? `[${value.join(",")}]` : String(value);
}

/** The flags of one invocation. Reading a flag that the command does not have throws. */
export class FlagValues {
  readonly #values: ReadonlyMap<string, FlagValue>;
  readonly #changed: ReadonlySet<string>;
  readonly #variables: ReadonlyMap<string, string>;

  constructor(
    values: ReadonlyMap<string, FlagValue>,
    changed: ReadonlySet<string>,
    variables: ReadonlyMap<string, string> = new Map(),
  ) {
    this.#values = values;
    this.#changed = changed;
    this.#variables = variables;
  }

  /** Reports whether the flag was set, and not by a variable. */
  isGiven(name: string): boolean {
    return this.#changed.has(name) && !this.#variables.has(name);
  }

  given(): Map<string, FlagValue> {
    return new Map([...this.#values].filter(([name]) => this.isGiven(name)));
  }

  /** Names the flag, or the variable that set it. */
  sourceOf(name: string): string {
    return this.#variables.get(name) ?? `--${name}`;
  }

  /** Reports whether the flag was set on the command line or in the environment. */
  changed(name: string): boolean {
    return this.#changed.has(name);
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  bool(name: string): boolean {
    return this.get(name) === true;
  }

  string(name: string): string {
    return String(this.get(name));
  }

  strings(name: string): readonly string[] {
    const value = this.get(name);
    return Array.isArray(value) ? (value as readonly string[]) : [];
  }

  number(name: string): number {
    return Number(this.get(name));
  }

  /** Converts a duration, whose value is in nanoseconds. */
  milliseconds(name: string): number {
    return this.number(name) / MILLISECOND;
  }

  bigint(name: string): bigint {
    return BigInt(this.get(name) as bigint | number);
  }

  /** Formats the value as Go does. */
  text({ name, kind }: FlagSpec): string {
    return formatFlagValue(kind, this.get(name));
  }

  /** Returns a copy with the given flags set. */
  with(overrides: ReadonlyMap<string, FlagValue>): FlagValues {
    const changed = new Set([...this.#changed, ...overrides.keys()]);
    return new FlagValues(new Map([...this.#values, ...overrides]), changed, this.#variables);
  }

  withVariable(name: string, value: FlagValue, variable: string): FlagValues {
    return new FlagValues(
      new Map(this.#values).set(name, value),
      new Set(this.#changed).add(name),
      new Map(this.#variables).set(name, variable),
    );
  }

  get(name: string): FlagValue {
    const value = this.#values.get(name);
    if (value === undefined) throw new Error(`the command has no flag --${name}`);
    return value;
  }
}

// Sizes and durations with units, for flags and arguments that count bytes or seconds.

/** Converts a duration of whole seconds to a number of seconds. Returns any other text unchanged. */
export function toSeconds(text: string): string {
  const seconds = (parseDurationMs(text) ?? Number.NaN) / 1000;
  return Number.isInteger(seconds) ? String(seconds) : text;
}

/** Converts a value with a unit to the syntax of the flag's kind. Invalid text is left for Go's error messages. */
function normalizeUnit({ kind, unit }: FlagSpec, text: string): string {
  if (unit === undefined) return text;
  if (unit === "bytes") return String(parseSizeWithUnit(text) ?? text);
  if (kind === "duration") return /^\d+$/.test(text) ? `${text}s` : text;
  return toSeconds(text);
}

/** Describes the syntax of a flag with units, for error messages. Returns undefined for other flags. */
export function unitHint({ kind, unit }: FlagSpec): string | undefined {
  if (unit === "bytes") return "give a number of bytes, or a size such as 4MiB";
  if (kind === "duration") return "give a duration such as 90s, 12h or 7d";
  return unit === "seconds" ? "give whole seconds, such as 90, 5m or 1d" : undefined;
}
