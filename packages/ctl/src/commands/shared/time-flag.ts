import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { parseTimeSpec, type TimeSpec } from "@kvorum/proto/time";

export function parseTimeFlag(name: string, text: string): TimeSpec {
  const { value, error } = parseTimeSpec(text);
  if (value === undefined) throw badArguments(`--${name}: ${error}`);
  return value;
}

/** Returns undefined if the flag is not set. An empty value is rejected, because it is usually an unset variable. */
export function optionalTimeFlag(flags: FlagValues, name: string): TimeSpec | undefined {
  return flags.changed(name) ? parseTimeFlag(name, flags.string(name)) : undefined;
}
