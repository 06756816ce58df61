/** Selects the flags and variables that take a suggested command to the cluster of the invocation, without its secrets. */
import type { FlagValues } from "../grammar/flag-values.ts";
import { CONTEXT_FLAGS } from "../grammar/global-flags.ts";
import { getScope } from "./invocation-scope.ts";

export type FlagTexts = Readonly<Record<string, string | true>>;

export interface ConnectionFlags {
  readonly variables: Readonly<Record<string, string>>;
  readonly flags: FlagTexts;
}

const SECRET_FLAGS = ["password", "auth-jwt-token"];
const ENDPOINT_FLAGS = ["endpoints", "discovery-srv", "discovery-srv-name", "insecure-discovery"];

const withoutUserInfo = (endpoint: string): string => endpoint.replace(/^(\w+:\/\/)?[^/]*@/, "$1");

/** Variables become flags, because a variable may have been set for one command only. */
function repeatFlags(given: FlagValues, omitted: readonly string[]): FlagTexts {
  const flags: Record<string, string | true> = {};
  for (const { name, kind } of CONTEXT_FLAGS) {
    if (!given.changed(name) || SECRET_FLAGS.includes(name) || omitted.includes(name)) continue;
    if (name === "endpoints") flags[name] = given.strings(name).map(withoutUserInfo).join();
    else if (kind === "bool") flags[name] = given.bool(name) || "false";
    else if (name !== "user") flags[name] = given.string(name);
    // The flag would hide a password in the variable.
    else if (given.isGiven(name)) flags[name] = given.string(name).replace(/:.*/s, "");
  }
  return flags;
}

function chooseContext(hasOwnEndpoints: boolean): string | undefined {
  const { flags, context } = getScope();
  if (flags?.changed("context")) return flags.string("context");
  // The current context would not apply to an endpoint that it does not list.
  return context?.hasAlternatives || hasOwnEndpoints ? context?.name : undefined;
}

/** A command that addresses particular members has its own endpoints, and needs only the other settings. */
export function getConnectionFlags(hasOwnEndpoints = false): ConnectionFlags {
  const { flags: given, env = {} } = getScope();
  const context = chooseContext(hasOwnEndpoints);
  const contextsFile = env["KVORUMCTL_CONTEXTS"];
  const usesContext = Boolean(context ?? getScope().context);
  return {
    variables: usesContext && contextsFile ? { KVORUMCTL_CONTEXTS: contextsFile } : {},
    flags: {
      ...(context !== undefined && { context }),
      ...(given && repeatFlags(given, hasOwnEndpoints ? ENDPOINT_FLAGS : [])),
    },
  };
}
