/** Remembers the recent load of each row of `top`, and draws it as a sparkline. */
import { type Load, NO_LOAD } from "../../diagnosis/traffic/load.ts";

export const SPARKLINE_WIDTH_MAX = 30;
const BARS = "▁▂▃▄▅▆▇█";

/** Draws one bar per value, scaled to the largest. The newest value is on the right, and zero is blank. */
export function sparkline(values: readonly number[], width: number): string {
  const visible = values.slice(-width);
  const peak = Math.max(...visible);
  const bars = visible.map((value) =>
    value === 0 ? " " : BARS[Math.ceil((value / peak) * BARS.length) - 1],
  );
  return bars.join("").padStart(width);
}

export class LoadHistory {
  /** Oldest first. */
  readonly #samples: ReadonlyMap<string, Load>[] = [];

  add(loads: ReadonlyMap<string, Load>): void {
    this.#samples.push(loads);
    if (this.#samples.length > SPARKLINE_WIDTH_MAX) this.#samples.shift();
  }

  values(id: string, field: keyof Load): readonly number[] {
    return this.#samples.map((loads) => (loads.get(id) ?? NO_LOAD)[field]);
  }
}
