/**
 * Writes etcd's two log formats. `json`: an object with `level`, `ts`, `caller`, `msg` and then the fields.
 * `console`: time, level, caller and message separated by tabs, followed by the fields as JSON with spaces.
 */
import { isBytes, isError } from "@kvorum/proto";
import { redact, redactArguments } from "@kvorum/proto/text";
import { getCallSites } from "node:util";
import { toError } from "../lib/error-code.ts";
import type { Clock, Log, LogFields, LogFormat, LogLevel } from "./env.ts";
import { formatTimestamp } from "./timestamp.ts";

const SEVERITY: Readonly<Record<LogLevel, number>> = {
  debug: 0,
  info: 1,
  warn: 2,
  error: 3,
  dpanic: 4,
  panic: 5,
  fatal: 6,
};

/** Must have written the whole line, newline included, when it returns. */
export type WriteLog = (line: string, level: LogLevel) => void;

export interface JsonLogOptions {
  readonly clock: Pick<Clock, "wallMs">;
  /** Lines below this level are dropped. */
  readonly level: LogLevel;
  /** Default `json`. */
  readonly format?: LogFormat;
  readonly write: WriteLog;
}

export class JsonLog implements Log {
  readonly #options: JsonLogOptions;

  constructor(options: JsonLogOptions) {
    this.#options = options;
  }

  debug(msg: string, fields?: LogFields): void {
    this.#writeLine("debug", msg, fields);
  }

  info(msg: string, fields?: LogFields): void {
    this.#writeLine("info", msg, fields);
  }

  warn(msg: string, fields?: LogFields): void {
    this.#writeLine("warn", msg, fields);
  }

  error(msg: string, fields?: LogFields): void {
    this.#writeLine("error", msg, fields);
  }

  fatal(msg: string, fields?: LogFields): void {
    this.#writeLine("fatal", msg, fields);
  }

  enabled(level: LogLevel): boolean {
    return SEVERITY[level] >= SEVERITY[this.#options.level];
  }

  #writeLine(level: LogLevel, msg: string, fields?: LogFields): void {
    if (!this.enabled(level)) return;
    const ts = formatTimestamp(this.#options.clock.wallMs());
    // Skip two stack frames: this method and the public one.
    const caller = getCallSites(3, { sourceMap: false })[2]?.functionName || "anonymous";
    const line =
      this.#options.format === "console"
        ? [ts, level, caller, redact(msg)].join("\t") + formatConsoleFields(fields)
        : JSON.stringify({ level, ts, caller, msg, ...fields }, jsonReplacer);
    this.#options.write(`${line}\n`, level);
  }
}

/** A stack trace keeps its line breaks, because the console format is for human readers. */
function formatConsoleFields(fields: LogFields = {}): string {
  const { stacktrace, ...others } = fields;
  const json = Object.keys(others).length === 0 ? "" : `\t${spacedJson(others)}`;
  return typeof stacktrace === "string" ? `${json}\n${redact(stacktrace)}` : json;
}

/** One line with a space after each colon and comma; line breaks within strings are escaped. */
function spacedJson(value: unknown): string {
  return JSON.stringify(value, jsonReplacer, 1).replaceAll(/,\n */g, ", ").replaceAll(/\n */g, "");
}

/**
 * A `JSON.stringify` replacer, which also redacts secrets. It reads bytes from `this[name]`, because `toJSON` has already turned a `Buffer` into a
 * list of numbers in `value`.
 */
function jsonReplacer(this: Record<string, unknown>, name: string, value: unknown): unknown {
  if (typeof value === "bigint") return value.toString();
  if (typeof value === "string") return redact(value);
  if (name === "args" && Array.isArray(value)) return redactArguments(value.map(String));
  if (isError(value)) {
    const { message, cause } = value;
    return redact(cause === undefined ? message : `${message}: ${toError(cause).message}`);
  }
  const raw = this[name];
  return isBytes(raw) ? Buffer.from(raw).toString("base64") : value;
}
