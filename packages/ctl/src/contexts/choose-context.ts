/**
 * Selects a command's context: the one named by `--context` or its variables, or else the current
 * context. Flags and environment variables override its settings, but cannot redirect it to another cluster.
 */
import { parseEndpoint } from "@kvorum/client";
import { canonicalUrl, contextsPath, withScheme } from "@kvorum/proto";
import { defaultValue, type FlagValues } from "../grammar/flag-values.ts";
import type { FlagSpec } from "../grammar/command-spec.ts";
import { CONTEXT_FLAGS } from "../grammar/global-flags.ts";
import { type Context, getContext, readContexts } from "./context-file.ts";
import { readRecord } from "./member-record.ts";

/**
 * Maps each context setting to the other flags that override it. For example, --key also discards the context's cert.
 */
const OVERRIDDEN_BY: Readonly<Record<string, readonly string[]>> = {
  endpoints: ["discovery-srv"],
  "discovery-srv": ["endpoints"],
  "discovery-srv-name": ["endpoints", "discovery-srv"],
  "insecure-discovery": ["endpoints", "discovery-srv"],
  cert: ["key"],
  key: ["cert"],
  user: ["auth-jwt-token"],
  password: ["user", "auth-jwt-token"],
  "auth-jwt-token": ["user"],
};

/** The flags that locate a cluster. */
export const ENDPOINT_FLAGS: readonly string[] = [
  "endpoints",
  "discovery-srv",
  "discovery-srv-name",
];

export interface ContextSelection {
  readonly all?: readonly Context[];
  readonly warnings?: readonly string[];
  /** The context named by `--context` or its variables. */
  readonly named?: Context | undefined;
  readonly current?: Context | undefined;
  /** The context whose settings apply to the command. */
  readonly applied?: Context | undefined;
}

const withoutScheme = (endpoint: string): string =>
  canonicalUrl(endpoint.trim()).replace(/^\w+:\/\//, "");

/** Returns an empty list if the context uses DNS discovery. */
export function contextEndpoints({ flags }: Context): readonly string[] {
  return (flags.get("endpoints") ?? []) as readonly string[];
}

/** Reports whether one of the endpoints is in plaintext although the context uses only TLS. */
export function isDowngrade(endpoints: readonly string[], context: Context): boolean {
  const hasTls =
    ["cacert", "cert", "insecure-skip-tls-verify"].some((name) => context.flags.get(name)) ||
    context.flags.get("insecure-transport") === false;
  const isSecure = (endpoint: string): boolean => parseEndpoint(endpoint.trim(), hasTls).isSecure;
  const own = contextEndpoints(context);
  return own.length > 0 && own.every(isSecure) && !endpoints.every(isSecure);
}

/**
 * Reports whether flags or environment variables may point to another cluster, which must not receive the
 * context's passwords.
 */
export function targetsOtherCluster(flags: FlagValues, context: Context): boolean {
  const differs = (name: string): boolean =>
    flags.changed(name) && flags.string(name) !== context.flags.get(name);
  if (differs("discovery-srv")) return true;
  if (context.flags.has("discovery-srv")) {
    // An explicit --discovery-srv discards the context's --discovery-srv-name.
    const service = withContextDefaults(flags, context).string("discovery-srv-name");
    const isDiscovered = flags.changed("discovery-srv") || !flags.changed("endpoints");
    if (isDiscovered) return service !== (context.flags.get("discovery-srv-name") ?? "");
  }
  if (!flags.changed("endpoints")) return false;
  if (isDowngrade(flags.strings("endpoints"), context)) return true;
  const known = new Set(contextEndpoints(context).map(withoutScheme));
  return !flags.strings("endpoints").every((endpoint) => known.has(withoutScheme(endpoint)));
}

/** Reports whether the flags name only members that the context has learned, and lack the TLS settings to reach them. */
function needsContext(flags: FlagValues, context: Context, env: NodeJS.ProcessEnv): boolean {
  const hasOwnSettings = CONTEXT_FLAGS.some(
    ({ name }) => name !== "endpoints" && flags.changed(name),
  );
  if (hasOwnSettings || !context.flags.has("cacert")) return false;
  const learned = readRecord(env, context)?.endpoints.map((url) => canonicalUrl(url)) ?? [];
  return flags.strings("endpoints").every((endpoint) => {
    const url = canonicalUrl(withScheme(endpoint.trim(), "https"));
    return url.startsWith("https:") && learned.includes(url);
  });
}

/** Throws CtlError if the named context does not exist. */
export function chooseContexts(flags: FlagValues, env: NodeJS.ProcessEnv): ContextSelection {
  const name = flags.string("context");
  if (flags.changed("context") && name === "") return {};
  const path = contextsPath(env);
  const contexts = path === undefined ? undefined : readContexts(path);
  const current = contexts?.all.get(contexts.current ?? "");
  const named = name ? getContext(contexts, name) : undefined;
  const all = [...(contexts?.all.values() ?? [])];
  const warnings = contexts?.warnings ?? [];
  if (named !== undefined) return { all, warnings, named, current, applied: named };
  const applies =
    current !== undefined &&
    (!targetsOtherCluster(flags, current) || needsContext(flags, current, env));
  return { all, warnings, current, applied: applies ? current : undefined };
}

function overrideFlags(
  flags: FlagValues,
  context: Context,
  specs: readonly FlagSpec[],
): FlagValues {
  const values = specs.map(
    (flag) => [flag.name, context.flags.get(flag.name) ?? defaultValue(flag)] as const,
  );
  return flags.with(new Map(values));
}

/** Returns the flags with the endpoints, user and certificates taken exclusively from the context. */
export function withContextConnectionFlags(flags: FlagValues, context: Context): FlagValues {
  return overrideFlags(flags, context, CONTEXT_FLAGS);
}

/** Returns the flags with the context's endpoints or discovery settings. */
export function withContextEndpoints(flags: FlagValues, context: Context): FlagValues {
  const endpointFlags = CONTEXT_FLAGS.filter(({ name }) => ENDPOINT_FLAGS.includes(name));
  return overrideFlags(flags, context, endpointFlags);
}

/** Reports whether the flags set a connection setting, or another that replaces it. */
export function isOverridden(flags: FlagValues, name: string): boolean {
  return [name, ...(OVERRIDDEN_BY[name] ?? [])].some((given) => flags.changed(given));
}

/** Returns the flags with the context's settings filled in where no flag or environment variable is set. */
export function withContextDefaults(flags: FlagValues, context: Context): FlagValues {
  return flags.with(new Map([...context.flags].filter(([name]) => !isOverridden(flags, name))));
}
