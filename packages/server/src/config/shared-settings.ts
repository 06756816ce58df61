/** Settings that should be identical on all members. A joining member receives them from an existing one. */
import { COMPARED_SETTINGS } from "@kvorum/proto";
import type { FlagSet } from "./flags/flag-set.ts";

/** A flag name without dashes, and its value in flag syntax. */
export interface SharedSetting {
  readonly flag: string;
  readonly value: string;
}

const SHARED = [
  // `auth-token` refers to files, which the operator must copy to each host.
  ...COMPARED_SETTINGS.filter((flag) => flag !== "auth-token"),
  "max-learners",
  "join-timeout",
  "strict-reconfig-check",
  "pre-vote",
  "auth-token-ttl",
  "bcrypt-cost",
  "auto-tls",
  "peer-auto-tls",
  "client-cert-allowed-cn",
  "client-cert-allowed-hostname",
  "peer-client-cert-auth",
  "peer-cert-allowed-cn",
  "peer-cert-allowed-hostname",
  "peer-skip-client-san-verification",
  "self-signed-cert-validity",
  "cipher-suites",
  "tls-min-version",
  "tls-max-version",
];

/** Returns the shared settings that differ from their defaults. */
export function sharedSettings(flags: FlagSet): SharedSetting[] {
  return SHARED.filter((flag) => !flags.isDefault(flag)).map((flag) => {
    return { flag, value: flags.getRaw(flag) ?? "" };
  });
}
