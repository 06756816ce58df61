/**
 * Parses the keys to watch and the command to run for each event. The keys come from the arguments or the environment.
 */
import type { WatchOptions } from "@kvorum/client";
import { quote } from "../../go/quote.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { type KeyRange, oneKey, rangeOf, withPrefix } from "../../input/key-range.ts";
import { badArguments } from "../shared/arguments.ts";

export interface WatchTarget {
  /** Key and range end. */
  readonly keys: readonly string[];
  /** A command and its arguments; empty for none. */
  readonly command: readonly string[];
}

/** Key and range end from ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END; empty when they are unset. */
export function keysFromEnvironment(env: NodeJS.ProcessEnv): readonly string[] {
  const key = env["ETCDCTL_WATCH_KEY"] ?? "";
  const end = env["ETCDCTL_WATCH_RANGE_END"] ?? "";
  if (key === "" && end !== "") {
    throw badArguments(`ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${quote(end)}`);
  }
  return key === "" ? [] : [key, end].filter((text) => text !== "");
}

/** `dashAt` is the number of `args` before the `--`. The arguments after it are the command to run. */
export function watchTarget(
  args: readonly string[],
  dashAt: number | undefined,
  fromEnvironment: readonly string[],
): WatchTarget {
  const keyArgs = dashAt === undefined ? args : args.slice(0, dashAt);
  const command = dashAt === undefined ? [] : args.slice(dashAt);
  if (dashAt !== undefined && command.length === 0) {
    throw badArguments("bad number of arguments (found separator --, but no commands)");
  }
  if (keyArgs.length > 0 && fromEnvironment.length > 0) {
    throw badArguments("bad number of arguments (found conflicting environment key)");
  }
  const keys = fromEnvironment.length > 0 ? fromEnvironment : keyArgs;
  if (keys.length === 0 && dashAt === undefined) throw badArguments("bad number of arguments");
  return { keys, command };
}

function keyRange([key, end, ...more]: readonly string[], prefix: boolean): KeyRange {
  if (key === undefined) throw badArguments("bad number of arguments");
  if (end === undefined || more.length > 0) return prefix ? withPrefix(key) : oneKey(key);
  if (prefix) throw badArguments("`range_end` and `--prefix` are mutually exclusive");
  return rangeOf(key, end);
}

export function watchOptions(keys: readonly string[], flags: FlagValues): WatchOptions & KeyRange {
  return {
    ...keyRange(keys, flags.bool("prefix")),
    startRevision: flags.number("rev"),
    prevKv: flags.bool("prev-kv"),
    progressNotify: flags.bool("progress-notify"),
    hasLeader: true,
  };
}
