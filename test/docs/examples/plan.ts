/** Assigns every example of the help to the step that runs it, or to the reason why none can. */

export interface Step {
  /** Selects the examples that no earlier step has. It is matched without a leading "kvorumctl ". */
  readonly match: RegExp;
  /** The default is m1. */
  readonly host?: string;
  /** Runs on that host, once before the step's examples. */
  readonly setup?: string;
  /** Runs on that host before each example. */
  readonly before?: string;
  /** The example keeps running, and is stopped once its output matches. */
  readonly until?: RegExp;
  /** Runs on that host while the example does. `$SCREEN` is a file with the example's output. */
  readonly meanwhile?: string;
  /** The documented exit status, if it is not 0. */
  readonly status?: number;
  /** A format for printf with what the user types at the prompts. */
  readonly input?: string;
}

export interface Scenario {
  readonly name: string;
  /** A function of fixtures.sh. */
  readonly fixture: string;
  readonly steps: readonly Step[];
}

export interface Exception {
  readonly match: RegExp;
  readonly reason: string;
}

export interface Plan {
  readonly assigned: ReadonlyMap<Step | Exception, readonly string[]>;
  readonly unassigned: readonly string[];
}

export function planExamples(
  examples: readonly string[],
  scenarios: readonly Scenario[],
  exceptions: readonly Exception[],
): Plan {
  const rules = [...exceptions, ...scenarios.flatMap(({ steps }) => steps)];
  const select = (rule: Step | Exception | undefined): string[] =>
    examples.filter(
      (line) => rule === rules.find(({ match }) => match.test(line.replace(/^kvorumctl /, ""))),
    );
  return {
    assigned: new Map(rules.map((rule) => [rule, select(rule)])),
    unassigned: select(undefined),
  };
}
