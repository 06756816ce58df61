/** Visits a range of the index in steps. The index may change between steps. */
import type { Meter, Steps } from "../../../base/lib/steps.ts";
import type { KeyInterval } from "../key-interval.ts";
import type { KeyIndex } from "./key-index.ts";
import type { PickKeys } from "./key-revisions.ts";
import type { KeyGroup } from "./packed-leaf.ts";
import type { TreeIndex } from "./tree-index.ts";

const STEP_KEYS = 256;
const STEP_BYTES = 256 * 1024;
/** A long history is decoded on the first visit only, so its full weight would make every read of a hot key queue. */
const WEIGHT_MAX = 4;
/** `Visitor.pick` handles this many keys in the time of one visit. */
const PICKED_FROM_PER_VISIT = 4;

export interface Visitor {
  /** Returns false to end the scan. Work beyond the visit itself, such as reading a record, is counted in `step`. */
  visit(key: string, keyIndex: KeyIndex, step: Meter): boolean;
  /** Returns true if it has handled a group of keys, all in range, which then need no visits. */
  trySkip?(keys: KeyGroup): boolean;
  /** Handles the keys that need no visit, judging by their revisions. The others are visited in the same step. */
  readonly pick?: PickKeys | undefined;
}

class Step implements Meter {
  keys = 0;
  bytes = 0;

  count(keys: number, bytes = 0): void {
    this.keys += keys;
    this.bytes += bytes;
  }

  get isFull(): boolean {
    return this.keys >= STEP_KEYS || this.bytes >= STEP_BYTES;
  }
}

/** Runs one step from `range.start`. Returns the key to resume from, or undefined if the scan has ended. */
export function scanStep(
  index: TreeIndex,
  range: KeyInterval,
  visitor: Visitor,
  meter: Meter,
): string | undefined {
  const step = new Step();
  let next: string | undefined;
  if (range.isPoint) {
    const keyIndex = index.get(range.start);
    if (keyIndex !== undefined) visitor.visit(range.start, keyIndex, step);
  } else {
    let pickedLeft = 0;
    const visit = (key: string, keyIndex: KeyIndex): boolean => {
      if (pickedLeft > 0) pickedLeft--;
      else if (step.isFull) {
        next = key;
        return false;
      }
      step.count(Math.min(keyIndex.weight, WEIGHT_MAX), key.length);
      return visitor.visit(key, keyIndex, step);
    };
    // A step can only end at a key, so the group in which it ends must be visited.
    const trySkip = (keys: KeyGroup): boolean =>
      ++step.keys < STEP_KEYS && visitor.trySkip?.(keys) === true;
    const pick: PickKeys | undefined =
      visitor.pick &&
      ((keys) => {
        if (step.isFull) return undefined;
        step.count(Math.ceil(keys.size / PICKED_FROM_PER_VISIT));
        const picked = visitor.pick!(keys);
        pickedLeft = picked?.length ?? 0;
        return picked;
      });
    index.visit(range.start, range.end, visit, trySkip, pick);
  }
  meter.count(step.keys + 1, step.bytes);
  return next;
}

export function* scan(
  index: TreeIndex,
  range: KeyInterval,
  visitor: Visitor,
  meter: Meter,
): Steps<void> {
  let next = scanStep(index, range, visitor, meter);
  yield;
  while (next !== undefined) {
    next = scanStep(index, { ...range, start: next }, visitor, meter);
    yield;
  }
}

/** Counts the live keys of a range, but may stop once there are more than `countMax`. */
export function* countLive(
  index: TreeIndex,
  range: KeyInterval,
  countMax: number,
  meter: Meter,
): Steps<number> {
  let count = 0;
  const visitor: Visitor = {
    visit: (_key, keyIndex) => {
      if (!keyIndex.isDeleted) count++;
      return count <= countMax;
    },
    trySkip: ({ live }) => {
      count += live;
      return true;
    },
  };
  yield* scan(index, range, visitor, meter);
  return count;
}
