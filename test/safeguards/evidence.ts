/** Collects what one run has shown of the safeguards. Real processes and the simulator fill it alike. */

/** The kind of a failed call, which tells apart the safeguards that share an error. */
export type CallKind = "write" | "read" | "watch" | "login" | "other";

export class Evidence {
  readonly #logs = new Set<string>();
  readonly #errors = new Map<string, Set<CallKind>>();
  readonly #nonzeroSeries = new Set<string>();
  readonly #observations = new Set<string>();

  /** Takes a member's message, without its fields. */
  addLog(message: string): void {
    this.#logs.add(message);
  }

  /** Takes a member's metrics in Prometheus's text format. Call it before a restart, which resets the counters. */
  addMetrics(text: string): void {
    for (const [, series, value] of text.matchAll(/^([^#\s].*) (\S+)$/gm)) {
      if (Number(value) > 0) this.#nonzeroSeries.add(series!);
    }
  }

  /** Takes the error of a client's call, a watcher's cancel reason, or the message of a fault in a health check. */
  addError(message: string, call: CallKind = "other"): void {
    this.#errors.set(message, (this.#errors.get(message) ?? new Set()).add(call));
  }

  /** Takes the name of product code that was seen to act, for a safeguard that has no message or metric. */
  addObservation(name: string): void {
    this.#observations.add(name);
  }

  hasLog(text: string): boolean {
    return [...this.#logs].some((message) => message.includes(text));
  }

  /** Reports whether a series of this metric was ever above zero. */
  hasMetric(name: string, labelValue?: string): boolean {
    return [...this.#nonzeroSeries].some(
      (series) =>
        series.split("{")[0] === name &&
        (labelValue === undefined || series.includes(`="${labelValue}"`)),
    );
  }

  hasError(text: string, call?: CallKind): boolean {
    return [...this.#errors].some(
      ([message, calls]) => message.includes(text) && (call === undefined || calls.has(call)),
    );
  }

  hasObservation(name: string): boolean {
    return this.#observations.has(name);
  }
}
