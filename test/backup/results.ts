/** Prints and counts the outcomes of `pnpm test backup`. */
export class Results {
  #passed = 0;
  #failed = 0;
  #skipped = 0;

  pass(description: string): void {
    this.#passed++;
    console.log(`ok     ${description}`);
  }

  skip(reason: string): void {
    this.#skipped++;
    console.log(`skipped: ${reason}`);
  }

  async run(name: string, scenario: () => Promise<void>): Promise<void> {
    try {
      await scenario();
    } catch (error) {
      this.#failed++;
      console.log(`not ok ${name}: ${error instanceof Error ? error.stack : String(error)}`);
    }
  }

  /** Prints the totals, and returns the exit status. */
  finish(): number {
    const skipped = this.#skipped === 0 ? "" : `, ${this.#skipped} skipped`;
    console.log(`${this.#passed} passed, ${this.#failed} failed${skipped}`);
    return this.#failed === 0 ? 0 : 1;
  }
}
