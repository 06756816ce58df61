import type { FlagKind } from "./flag-kinds.ts";
import type { FlagUnit } from "./flag-units.ts";

/**
 * A `noop` flag is accepted with a warning, because the feature it tunes does not exist in Kvorum. A `refused` flag
 * accepts only its default, because ignoring it would change which cluster or data the member serves.
 */
export type FlagSupport = "supported" | "noop" | "refused";

/**
 * Decides how a flag is treated when a member joins.
 *
 * - `shared`: the joining member receives the cluster's value.
 * - `host`: clients notice it, but its value belongs to one host. If the cluster sets it, a joining member must too.
 * - `saved`: local to the member, which saves it, because a restart needs it.
 * - `run`: applies only to the run that it is given for.
 */
export type FlagScope = "shared" | "host" | "saved" | "run";

/** An entry in a flag table, whose key is the flag's name. */
export interface FlagDeclaration {
  readonly kind: FlagKind;
  /** Lets a flag of another kind than `duration` accept a value such as `4GiB` or `5m`. */
  readonly unit?: FlagUnit;
  /** The values that a `choice` or `choices` flag accepts. */
  readonly valid?: readonly string[];
  /** In the flag's own syntax. If omitted, the default is false, zero or empty. */
  readonly default?: string;
  /** Displayed in the help text instead of the default. */
  readonly displayedDefault?: string;
  readonly scope: FlagScope;
  /** If omitted, the flag is supported. */
  readonly support?: FlagSupport;
  /** True for a Kvorum extension: a flag that etcd does not have. */
  readonly extension?: boolean;
  /** True if repeating the flag, or a list in the configuration file, gives a value with one line for each item. */
  readonly isRepeatable?: boolean;
  /** A warning that is logged when the flag is set. */
  readonly deprecation?: string;
  readonly help: string;
}

export interface FlagDefinition extends FlagDeclaration {
  readonly name: string;
  readonly default: string;
  readonly support: FlagSupport;
}

export interface FlagSection {
  readonly title: string;
  readonly flags: readonly FlagDefinition[];
}

const ZERO_VALUES: Partial<Record<FlagKind, string>> = {
  bool: "false",
  int: "0",
  uint: "0",
  uint32: "0",
  duration: "0s",
};

export function defineSection(
  title: string,
  table: Readonly<Record<string, FlagDeclaration>>,
): FlagSection {
  const flags = Object.entries(table).map(([name, flag]) => ({
    ...supported(name, flag.kind, flag.help),
    ...flag,
  }));
  return { title, flags };
}

/** Defines a flag that needs no further properties, as those of subcommands do. */
export function supported(
  name: string,
  kind: FlagKind,
  help: string,
  defaultValue: string = ZERO_VALUES[kind] ?? "",
): FlagDefinition {
  return { name, kind, default: defaultValue, scope: "run", support: "supported", help };
}
