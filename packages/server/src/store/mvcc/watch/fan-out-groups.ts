import type { Change } from "../change.ts";
import { RangeMap } from "./watcher-group.ts";
import type { Watcher } from "./watcher.ts";

/** Watchers that receive the same events, so that their responses differ only in the watch ID. */
export interface FanOutGroup {
  readonly watchers: Watcher[];
  readonly changes: Change[];
}

/** Collects changes for many watchers. Watchers with the same range, next revision and options share one list. */
export class FanOutGroups {
  readonly all: FanOutGroup[] = [];
  readonly #byRange = new RangeMap<FanOutGroup[]>();
  /** The lowest next revision of any watcher. */
  nextRevision: number = Infinity;

  add(watcher: Watcher): void {
    this.nextRevision = Math.min(this.nextRevision, watcher.nextRevision);
    const rangeGroups = this.#byRange.get(watcher);
    const group = rangeGroups?.find(({ watchers }) => isSameGroup(watchers[0]!, watcher));
    if (group !== undefined) {
      group.watchers.push(watcher);
      return;
    }
    const added: FanOutGroup = { watchers: [watcher], changes: [] };
    this.all.push(added);
    if (rangeGroups === undefined) {
      this.#byRange.set(watcher, [added]);
    } else {
      rangeGroups.push(added);
    }
  }

  /** Adds a change to the groups that accept it. Returns the number of those groups. */
  collect(change: Change): number {
    let added = 0;
    this.#byRange.visit(change.key, (groups) => {
      for (const { watchers, changes } of groups) {
        if (watchers[0]!.accepts(change)) {
          changes.push(change);
          added++;
        }
      }
    });
    return added;
  }
}

function isSameGroup(a: Watcher, b: Watcher): boolean {
  return (
    a.nextRevision === b.nextRevision &&
    a.withPrevious === b.withPrevious &&
    a.filters?.noPut === b.filters?.noPut &&
    a.filters?.noDelete === b.filters?.noDelete
  );
}
