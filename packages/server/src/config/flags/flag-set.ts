/**
 * The parts of Go's `flag` package that the server needs: parsing, error messages, and tracking which flags were set.
 */
import { looksLikeFlag, hideEndpointPasswords } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { redactArguments } from "@kvorum/proto/text";
import {
  type FlagKind,
  type FlagValue,
  type FlagValueByKind,
  parseFlagValue,
  flagValuesEqual,
} from "./flag-kinds.ts";
import type { FlagDefinition } from "./definition.ts";
import { convertUnits, unitHint } from "./flag-units.ts";
import { ValueError } from "../../base/lib/value-error.ts";

/** A command line that Go's `flag` would reject. The message is the line that Go prints. */
export class FlagSyntaxError extends Error {
  override readonly name = "FlagSyntaxError";
}

/** Thrown for `-h`, `-help` or `--help`. */
export class HelpRequested extends Error {
  override readonly name = "HelpRequested";
}

/** A password in an endpoint is never used, so it is hidden before a comma in it can split it. */
const ENDPOINT_FLAGS = ["join", "shadow", "endpoints", "discovery-endpoints"];

type Definitions = ReadonlyMap<string, FlagDefinition>;

/** The values of all flags; each has its default until it is set. */
export class FlagSet {
  readonly #definitions: Definitions;
  readonly #values = new Map<string, FlagValue>();
  /** The raw value of each flag that was set, with units converted to etcd's syntax. */
  readonly #rawValues = new Map<string, string>();

  constructor(definitions: Definitions) {
    this.#definitions = definitions;
    for (const flag of definitions.values()) this.#values.set(flag.name, parseValue(flag));
  }

  /** The names of the flags set on the command line, in the environment or in a file. */
  get setNames(): ReadonlySet<string> {
    return new Set(this.#rawValues.keys());
  }

  /** The raw values of the flags that were set, by name. */
  get rawValues(): ReadonlyMap<string, string> {
    return new Map(this.#rawValues);
  }

  /** Returns the value in the flag's own syntax, or undefined if it was not set. */
  getRaw(name: string): string | undefined {
    return this.#rawValues.get(name);
  }

  isSet(name: string): boolean {
    return this.#rawValues.has(name);
  }

  isDefault(name: string): boolean {
    const flag = this.#definition(name);
    return flagValuesEqual(this.#values.get(name), parseValue(flag));
  }

  get<K extends FlagKind>(name: string, kind: K): FlagValueByKind[K] {
    const flag = this.#definition(name);
    if (flag.kind !== kind) throw new TypeError(`flag ${name} is a ${flag.kind}, not a ${kind}`);
    return this.#values.get(name) as FlagValueByKind[K];
  }

  /** Throws `ValueError`. As in etcd, an empty URL list keeps the default. */
  set(name: string, given: string): void {
    const text = ENDPOINT_FLAGS.includes(name) ? hideEndpointPasswords(given) : given;
    const flag = this.#definition(name);
    const value = parseValue(flag, text);
    this.#rawValues.set(name, convertUnits(flag, text));
    if (flag.kind === "urls" && text === "") return;
    this.#values.set(name, value);
  }

  /** Restores the default. */
  unset(name: string): void {
    this.#rawValues.delete(name);
    this.#values.set(name, parseValue(this.#definition(name)));
  }

  /** Sets a list given as separate items, which may contain commas. */
  setList(name: string, items: readonly string[]): void {
    this.#rawValues.set(name, items.join(","));
    this.#values.set(name, items);
  }

  /** Parses a command line and returns the arguments after the flags. */
  parse(args: readonly string[]): string[] {
    const rest = [...args];
    for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
      if (arg.length < 2 || !arg.startsWith("-")) return [arg, ...rest];
      if (arg === "--") return rest;
      this.#parseOne(arg, rest);
    }
    return rest;
  }

  #parseOne(arg: string, rest: string[]): void {
    const body = arg.slice(arg.startsWith("--") ? 2 : 1);
    if (body === "" || body.startsWith("-") || body.startsWith("=")) {
      throw new FlagSyntaxError(`bad flag syntax: ${redactArguments([arg]).join()}`);
    }
    const equals = body.indexOf("=");
    const name = equals < 0 ? body : body.slice(0, equals);
    const flag = this.#definitions.get(name);
    if (flag === undefined) throw unknownFlag(name);
    this.#assign(flag, equals < 0 ? undefined : body.slice(equals + 1), rest);
  }

  #assign(flag: FlagDefinition, inline: string | undefined, rest: string[]): void {
    const isBoolean = flag.kind === "bool" || flag.kind === "ignored";
    const text = inline ?? (isBoolean ? "true" : rest.shift());
    if (text === undefined) throw new FlagSyntaxError(`flag needs an argument: -${flag.name}`);
    if (inline === undefined && this.#isMistakenForValue(text, flag)) {
      throw new FlagSyntaxError(
        `flag needs an argument: -${flag.name} is followed by a flag; ` +
          `give it a value, or write --${flag.name}=VALUE if the value starts with a dash`,
      );
    }
    // An empty value still resets the flag.
    const earlier = flag.isRepeatable === true && text !== "" && this.getRaw(flag.name);
    try {
      this.set(flag.name, earlier ? `${earlier}\n${text}` : text);
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      const start =
        flag.kind === "bool"
          ? `invalid boolean value ${quote(text)} for`
          : `invalid value ${quote(flag.kind === "urls" ? hideEndpointPasswords(text) : text)} for flag`;
      throw new FlagSyntaxError(`${start} -${flag.name}: ${error.message}`);
    }
  }

  /**
   * Reports whether `next` is a flag that would be misread as the value of `flag`. Go's `flag` accepts any argument as
   * a value, and so does Kvorum unless either flag is a Kvorum extension. Without this check, with `NAME` unset,
   * `--name $NAME --join=TOKEN` would bootstrap a new cluster instead of joining one.
   */
  #isMistakenForValue(next: string, flag: FlagDefinition): boolean {
    if (!looksLikeFlag(next)) return false;
    const name = /^--?([^=]*)/.exec(next)?.[1] ?? "";
    return flag.extension === true || this.#definitions.get(name)?.extension === true;
  }

  #definition(name: string): FlagDefinition {
    const flag = this.#definitions.get(name);
    if (flag === undefined) throw new TypeError(`no flag named ${name}`);
    return flag;
  }
}

/**
 * An invalid value gets etcd's "parse error" for an etcd flag, and a description of the expected syntax for a Kvorum
 * extension.
 */
function parseValue(flag: FlagDefinition, text = flag.default): FlagValue {
  try {
    return parseFlagValue(flag.kind, convertUnits(flag, text), flag.valid);
  } catch (error) {
    const expected = flag.extension === true ? unitHint(flag) : undefined;
    if (!(error instanceof ValueError) || expected === undefined) throw error;
    throw new ValueError(`${expected} is expected`);
  }
}

function unknownFlag(name: string): Error {
  if (name === "h" || name === "help") return new HelpRequested();
  return new FlagSyntaxError(
    `flag provided but not defined: ${redactArguments([`-${name}`]).join()}`,
  );
}
