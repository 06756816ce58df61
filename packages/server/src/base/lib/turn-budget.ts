/** A turn is one iteration of the event loop. */
export interface TurnBudgetOptions {
  readonly clock: { defer(callback: () => void): void };
  /** Runs when the budget has been refilled, at the end of every turn in which some of it was spent. */
  readonly onRefill?: () => void;
}

/** Limits a kind of work per turn. Work is measured in fractions of the budget, so that its units can be mixed. */
export class TurnBudget {
  readonly #options: TurnBudgetOptions;
  #spent = 0;
  #isRefillScheduled = false;
  #firstPacedMs = 0;
  #refilled: PromiseWithResolvers<void> | undefined;
  readonly #refill = (): void => {
    this.#isRefillScheduled = false;
    this.#spent = 0;
    this.#refilled?.resolve();
    this.#refilled = undefined;
    this.#options.onRefill?.();
  };

  constructor(options: TurnBudgetOptions) {
    this.#options = options;
  }

  /** The fraction that is left; zero or less once the budget is spent. */
  get left(): number {
    return 1 - this.#spent;
  }

  /** Call after the work, so that what the work has deferred runs before the next turn's share of it. */
  spend(fraction: number): void {
    this.#spent += fraction;
    if (this.#isRefillScheduled) return;
    this.#isRefillScheduled = true;
    this.#options.clock.defer(this.#refill);
  }

  /**
   * Use instead of `spend` for work that is spread over callbacks, and call it after each. Once `turnMs` have passed since
   * the turn's first call, it returns a promise of the next turn.
   */
  pace(nowMs: number, turnMs: number): Promise<void> | undefined {
    if (!this.#isRefillScheduled) this.#firstPacedMs = nowMs;
    this.spend(0);
    if (nowMs < this.#firstPacedMs + turnMs) return undefined;
    this.#refilled ??= Promise.withResolvers<void>();
    return this.#refilled.promise;
  }
}
