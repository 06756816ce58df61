/** Draws the sizes of a run, and has the helpers with which causes and activities draw theirs. */
import type { Prng } from "../../../base/lib/testing/prng.ts";

export const KIB = 1024;
export const MIB: number = 1024 * KIB;
const VALUE_BYTES_MIN = 100;
export const VALUE_BYTES_MAX = 1_200_000;
/** Bytes cost most of a run's CPU time, so only some runs write faster than this. */
const LIGHT_BYTES_PER_SECOND = 200_000;

export interface Sizes {
  readonly members: number;
  readonly durationMs: number;
  /** The size of the application's values, and the time between its puts. */
  readonly valueBytes: number;
  readonly putIntervalMs: number;
  /** The values that exist at the start. */
  readonly storedBytes: number;
  readonly memoryBytes: number;
  readonly connectionsMax: number;
  /** The limit that the data nearly reaches, and in some runs exceeds. */
  readonly tightLimit: "none" | "memory" | "quota" | "disk";
}

export function pick<Item>(prng: Prng, items: readonly Item[]): Item {
  return items[prng.nextInt(items.length)]!;
}

export function between(prng: Prng, min: number, max: number): number {
  return min + prng.nextFloat() * (max - min);
}

/** Draws an integer, with the same chance for each order of magnitude. */
export function logUniform(prng: Prng, min: number, max: number): number {
  return Math.round(min * (max / min) ** prng.nextFloat());
}

/** `heavyChance` is that of an application that writes several MB a second. */
export function drawSizes(prng: Prng, heavyChance: number): Sizes {
  const isHeavy = prng.chance(heavyChance);
  // Values near the maximum take other paths than the rest, so they are drawn more often.
  const valueBytesMin = isHeavy || prng.chance(0.2) ? VALUE_BYTES_MAX / 4 : VALUE_BYTES_MIN;
  const valueBytes = logUniform(prng, valueBytesMin, VALUE_BYTES_MAX);
  const bytesPerSecond = isHeavy ? between(prng, 4e6, 7e6) : LIGHT_BYTES_PER_SECOND;
  return {
    members: !isHeavy && prng.chance(0.2) ? 3 : 1,
    durationMs: Math.round(isHeavy ? 22_000 : between(prng, 10_000, 20_000)),
    valueBytes,
    putIntervalMs: Math.round(
      Math.max(isHeavy ? 0 : logUniform(prng, 100, 500), (1000 * valueBytes) / bytesPerSecond),
    ),
    storedBytes: logUniform(prng, 256 * KIB, 6 * MIB),
    memoryBytes: Math.round(between(prng, 6, 10)) * MIB,
    connectionsMax: pick(prng, [64, 1024]),
    tightLimit: pick(prng, ["none", "memory", "quota", "disk"]),
  };
}
