import type { CallSite } from "../lib/call-site.ts";

/** A log line for later, because settings are parsed before there is a logger. */
export interface ConfigNotice {
  readonly level: "info" | "warn" | "fatal";
  readonly msg: string;
  readonly fields: Readonly<Record<string, unknown>>;
  /** Reported as the line's `caller`. */
  readonly site: CallSite | undefined;
}
