/** Tells suggested commands which invocation prints them. Errors arise far from its flags, so they are not passed down. */
import type { FlagValues } from "../grammar/flag-values.ts";

export interface InvocationScope {
  /** The flags from the command line, the shell and the environment, without those of a context. */
  flags?: FlagValues;
  env?: NodeJS.ProcessEnv;
  /** The context that the session applied, and whether another one could become current. */
  context?: { readonly name: string; readonly hasAlternatives: boolean } | undefined;
  /** Resolves once the warnings whose advice depends on further requests are printed. */
  pendingWarnings?: Promise<unknown>;
}

const processScope: InvocationScope = {};
let findScope: () => InvocationScope | undefined = () => undefined;

export function getScope(): InvocationScope {
  return findScope() ?? processScope;
}

/**
 * Lets a host that runs several commands at once give each its own scope. The program itself runs one at a time.
 */
export function setScopeSource(source: () => InvocationScope | undefined): void {
  findScope = source;
}
