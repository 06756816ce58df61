/** A deferred log line. Configuration is parsed before the logger exists. */
export interface ConfigNotice {
  readonly level: "info" | "warn" | "fatal";
  readonly msg: string;
  readonly fields: Readonly<Record<string, unknown>>;
  /** Reported as the line's `caller`. */
}
