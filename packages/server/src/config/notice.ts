/** A deferred log line. Configuration is parsed before the logger exists. */
export interface ConfigNotice {
  readonly level: "info" | "warn" | "fatal";
  readonly msg: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

export function warn(msg: string, fields: ConfigNotice["fields"] = {}): ConfigNotice {
  return { level: "warn", msg, fields };
}
