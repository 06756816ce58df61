/** Writes log lines to stderr in etcdctl's format, one JSON object per line. */
import { jsonObject, jsonString } from "../go/json.ts";
import type { Io } from "./io.ts";

export type LogLevel = "info" | "warn" | "error" | "fatal";

export function logLine(
  io: Io,
  level: LogLevel,
  message: string,
  fields: Readonly<Record<string, string>> = {},
): void {
  const values = Object.entries(fields).map(([name, value]) => [name, jsonString(value)]);
  const line = jsonObject({
    level: jsonString(level),
    ts: jsonString(new Date().toISOString().replace("Z", "000Z")),
    msg: jsonString(message),
    ...(Object.fromEntries(values) as Record<string, string>),
  });
  io.err(`${line}\n`);
}
