/**
 * Parses the keys to watch and the command to run for each event. The keys come from the arguments or the environment.
 */
import type { WatchOptions } from "@kvorum/client";
import type { KeyRange } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import type { KeyGlob } from "../../input/key-glob.ts";
import { singleKeyRange, rangeBetween, prefixRange } from "../../input/key-range.ts";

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

const noKey = (): Error =>
  badArguments("bad number of arguments", "name a key, or watch all keys with --prefix ''");

/** `dashIndex` is the number of `args` before the `--`. The arguments after it are the command to run. */
export function parseWatchTarget(
  args: readonly string[],
  dashIndex: number | undefined,
  envKeys: readonly string[],
  glob?: KeyGlob,
): WatchTarget {
  const keyArgs = dashIndex === undefined ? args : args.slice(0, dashIndex);
  const command = dashIndex === undefined ? [] : args.slice(dashIndex);
  if (dashIndex !== undefined && command.length === 0) {
    throw badArguments("bad number of arguments (found separator --, but no commands)");
  }
  if (keyArgs.length > 0 && envKeys.length > 0) {
    throw badArguments("bad number of arguments (found conflicting environment key)");
  }
  const keys = envKeys.length > 0 ? envKeys : keyArgs;
  if (keys.length === 0 && dashIndex === undefined && glob === undefined) throw noKey();
  return { keys, command };
}

function parseKeyRange([key, end, ...extra]: readonly string[], prefix: boolean): KeyRange {
  if (key === undefined) throw noKey();
  if (end === undefined || extra.length > 0) return prefix ? prefixRange(key) : singleKeyRange(key);
  if (prefix) throw badArguments("`range_end` and `--prefix` are mutually exclusive");
  return rangeBetween(key, end);
}

export async function parseGlob(flags: FlagValues): Promise<KeyGlob | undefined> {
  if (!flags.changed("glob")) return undefined;
  return new (await import("../../input/key-glob.ts")).KeyGlob(flags.string("glob"));
}

export function buildWatchOptions(
  keys: readonly string[],
  flags: FlagValues,
  glob?: KeyGlob,
): WatchOptions & KeyRange {
  const range =
    glob && keys.length === 0 ? prefixRange("") : parseKeyRange(keys, flags.bool("prefix"));
  return {
    ...(glob?.narrow(range) ?? range),
    startRevision: flags.number("rev"),
    prevKv: flags.bool("prev-kv"),
    progressNotify: flags.bool("progress-notify"),
    hasLeader: true,
  };
}
