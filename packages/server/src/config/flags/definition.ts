import type { FlagKind } from "./flag-kinds.ts";

/**
 * `works`: honoured. `planned`: refused unless at its default. `idle`: accepted with a warning,
 * because what it tunes does not exist here.
 */
export type FlagSupport = "works" | "planned" | "idle";

export interface FlagDefinition {
  readonly name: string;
  readonly kind: FlagKind;
  /** In the flag's own syntax. */
  readonly default: string;
  readonly support: FlagSupport;
  readonly help: string;
  /** The values that a `choice` or `choices` flag accepts. */
  readonly valid?: readonly string[];
  /** Logged when the flag is given. */
  readonly deprecation?: string;
  /** Shown instead of the default by the help text. */
  readonly shownDefault?: string;
  /** True when etcd has no such flag. */
  readonly own?: boolean;
  /** Rewrites a value with a unit in etcd's syntax. Flags of the kind `duration` need none. */
  readonly normalize?: (text: string) => string;
}

export interface FlagSection {
  readonly title: string;
  readonly flags: readonly FlagDefinition[];
}

type Extras = Partial<
  Pick<FlagDefinition, "valid" | "deprecation" | "shownDefault" | "own" | "normalize">
>;

function definer(support: FlagSupport) {
  return (
    name: string,
    kind: FlagKind,
    defaultText: string,
    help: string,
    extras: Extras = {},
  ): FlagDefinition => ({ name, kind, default: defaultText, support, help, ...extras });
}

type Define = ReturnType<typeof definer>;

/** Shorthands for the tables of flags. */
export const works: Define = definer("works");
export const planned: Define = definer("planned");
export const idle: Define = definer("idle");
