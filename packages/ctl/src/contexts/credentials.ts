/** The settings that identify a user to one cluster, and so must not reach another unless the user asks for that. */
import { toEnvName } from "../grammar/environment.ts";
import type { FlagValues } from "../grammar/flag-values.ts";

export const CREDENTIAL_FLAGS: readonly string[] = [
  "user",
  "password",
  "auth-jwt-token",
  "cert",
  "key",
];

/** Returns the credentials that variables have set. */
export function credentialsFromVariables(flags: FlagValues): string[] {
  return CREDENTIAL_FLAGS.filter((name) => flags.changed(name) && !flags.isGiven(name));
}

export function withoutCredentialVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names = CREDENTIAL_FLAGS.flatMap((name) => [
    toEnvName(name),
    toEnvName(name, "KVORUMCTL_"),
  ]);
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name)));
}
