import type { FlagKind } from "./flag-kinds.ts";

/**
 * A `planned` flag is rejected unless set to its default. A `noop` flag is accepted with a warning, because
 * the feature it tunes does not exist in Kvorum.
 */
export type FlagSupport = "supported" | "planned" | "noop";

export interface FlagDefinition {
  readonly name: string;
  readonly kind: FlagKind;
  /** In the flag's own syntax. */
  readonly default: string;
  readonly support: FlagSupport;
  readonly help: string;
  /** The values that a `choice` or `choices` flag accepts. */
  readonly valid?: readonly string[];
  /** A warning that is logged when the flag is set. */
  readonly deprecation?: string;
  /** Displayed in the help text instead of the default. */
  readonly displayedDefault?: string;
  /** True for a Kvorum extension: a flag that etcd does not have. */
  readonly extension?: boolean;
  /** Converts a value with a unit to etcd's syntax. Not needed for `duration` flags. */
  readonly normalize?: (text: string) => string;
}

export interface FlagSection {
  readonly title: string;
  readonly flags: readonly FlagDefinition[];
}

type Extras = Partial<
  Pick<FlagDefinition, "valid" | "deprecation" | "displayedDefault" | "extension" | "normalize">
>;

function createDefiner(support: FlagSupport) {
  return (
    name: string,
    kind: FlagKind,
    defaultValue: string,
    help: string,
    extras: Extras = {},
  ): FlagDefinition => ({ name, kind, default: defaultValue, support, help, ...extras });
}

type Define = ReturnType<typeof createDefiner>;

/** Shorthands for the flag tables. */
export const supported: Define = createDefiner("supported");
export const planned: Define = createDefiner("planned");
export const noop: Define = createDefiner("noop");
