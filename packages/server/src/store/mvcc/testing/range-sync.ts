import type { RangeRequest, RangeResponse } from "@kvorum/proto";
import { readRangeSync } from "../range/range-reader.ts";
import { planRange } from "../range/range.ts";
import type { Store } from "../store.ts";

/** Like `Store.range`, without time slices. */
export function rangeSync({ state }: Store, request: RangeRequest): RangeResponse {
  return readRangeSync(state, planRange(state, request, state.currentRevision));
}
