/** Points the advice in an error at the mirror's destination if that caused it. Other advice is for the source. */
import { getScope, type InvocationScope } from "../../advice/invocation-scope.ts";
import { FlagValues } from "../../grammar/flag-values.ts";
import { CONTEXT_FLAGS } from "../../grammar/global-flags.ts";

export class DestinationAdvice {
  readonly #scope: InvocationScope;
  readonly #errors = new WeakSet<Error>();

  constructor(source: FlagValues, destination: FlagValues) {
    const values = new Map<string, string | boolean | readonly string[]>();
    for (const { name, kind } of [...CONTEXT_FLAGS, { name: "context", kind: "string" }]) {
      // A variable that describes the source would also apply to the pasted command.
      const isVariable = source.changed(name) && !source.isGiven(name);
      if (!isVariable && !source.changed(`dest-${name}`)) continue;
      if (name === "context") values.set(name, "");
      else values.set(name, kind === "bool" ? destination.bool(name) : destination.string(name));
    }
    values.set("endpoints", destination.strings("endpoints"));
    this.#scope = { flags: new FlagValues(values, new Set(values.keys())), context: undefined };
  }

  /** Attributes the failure of a request to the destination. */
  track<T>(request: Promise<T>): Promise<T> {
    return request.catch((error: unknown) => {
      if (error instanceof Error) this.#errors.add(error);
      throw error;
    });
  }

  /** Runs work that renders its own advice. */
  async during(work: () => Promise<void>): Promise<void> {
    const outer = { ...getScope() };
    Object.assign(getScope(), this.#scope);
    await this.track(work()).finally(() => Object.assign(getScope(), outer));
  }

  /** Selects the cluster for the error that ends the command. */
  selectFor(error: unknown): void {
    if (!(error instanceof Error)) return;
    if (this.#errors.has(error)) Object.assign(getScope(), this.#scope);
    else this.selectFor(error.cause);
  }
}
