/** Prepares the responses for a revision that is too large to filter and encode in one event-loop iteration. */
import type { Meter, Steps } from "../../lib/steps.ts";
import type { Change } from "../change.ts";
import {
  encodeEvents,
  eventBytes,
  type Fragment,
  RESPONSE_OVERHEAD_BYTES,
} from "./watch-response.ts";
import type { Watcher } from "./watcher.ts";

const STEP_CHANGES = 256;
const STEP_BYTES = 256 * 1024;

export interface EncodedRevision {
  /** Empty if the watcher's filters reject every change. */
  readonly fragments: readonly Fragment[];
  /** A change that cannot be sent, in which case none is. */
  readonly corrupt?: Change;
}

/** Watchers with the same key get the same events from a revision that they have not passed. */
export function getEncodingKey({ withPrevious, fragment, filters }: Watcher): string {
  return [withPrevious, fragment, filters?.noPut, filters?.noDelete].join();
}

export function* encodeRevision(
  changes: readonly Change[],
  { withPrevious, fragment: mayFragment, filters }: Watcher,
  { fragmentBytes, meter }: { readonly fragmentBytes: number; readonly meter: Meter },
): Steps<EncodedRevision> {
  const fragments: Fragment[] = [];
  let step: Change[] = [];
  let [visited, stepBytes, responseBytes] = [0, 0, 0];
  const endStep = (): void => {
    if (step.length > 0) fragments.at(-1)!.chunks.push(encodeEvents(step, withPrevious));
    meter.count(visited, stepBytes);
    [step, visited, stepBytes] = [[], 0, 0];
  };
  for (const change of changes) {
    if (++visited > STEP_CHANGES || stepBytes >= STEP_BYTES) {
      endStep();
      yield;
    }
    if ((change.type === "put" ? filters?.noPut : filters?.noDelete) === true) continue;
    if (change.corruptionFor(withPrevious) !== undefined) return { fragments: [], corrupt: change };
    const bytes = eventBytes(change, withPrevious);
    if (fragments.length === 0 || (mayFragment && responseBytes + bytes >= fragmentBytes)) {
      endStep();
      fragments.push({ changes: [], chunks: [] });
      responseBytes = RESPONSE_OVERHEAD_BYTES;
    }
    fragments.at(-1)!.changes.push(change);
    step.push(change);
    stepBytes += bytes;
    responseBytes += bytes;
  }
  endStep();
  return { fragments };
}
