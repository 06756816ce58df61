/** Writes log lines to stderr in etcdctl's format, one JSON object per line. */
import { jsonObject, jsonString } from "../go/json.ts";
import type { Io } from "./io.ts";

export type LogLevel = "info" | "warn" | "error" | "fatal";

export function logLine(
  io: Io,
  level: LogLevel,
  message: string,
  fields: Readonly<Record<string, unknown>> = {},
): void {
  if (level === "info" && io.isQuiet === true) return;
  const values = Object.entries(fields).map(([name, value]) => [name, jsonString(String(value))]);
  const line = jsonObject({
    level: jsonString(level),
    ts: jsonString(new Date().toISOString().replace("Z", "000Z")),
    msg: jsonString(message),
    ...(Object.fromEntries(values) as Record<string, string>),
  });
  io.err(`${line}\n`);
}

/** Prints a sentence on a terminal, and a log line elsewhere. */
export function logWarning(
  io: Io,
  message: string,
  fields: Readonly<Record<string, string>> = {},
): void {
  if (!io.stderrIsTTY) return logLine(io, "warn", message, fields);
  const details = Object.values(fields).join(", ");
  io.err(`Warning: ${message}${details && ` (${details})`}\n`);
}

/** Returns a function that prints each distinct warning once. */
export function warnOnce(io: Io): (text: string) => void {
  const warned = new Set<string>();
  return (text) => {
    if (!warned.has(text)) io.err(`Warning: ${text}\n`);
    warned.add(text);
  };
}
