import assert from "node:assert/strict";
import { test } from "node:test";
import type { SnapshotProvenance } from "@kvorum/proto";
import * as fc from "fast-check";
import { sharesHistory, traceAncestors } from "./trace-ancestors.ts";

const EVENTS = [
  "job",
  "job",
  "job",
  "overlapping jobs",
  "save without --keep",
  "loss",
  "switch",
] as const;

/** The member ID stands for the true history, which the code under test never reads. */
function record(timeMs: number, history: number, hasOrigin: boolean): SnapshotProvenance {
  const ids = {
    clusterId: "c",
    memberId: String(history),
    originId: hasOrigin ? String(history) : undefined,
  };
  return {
    ...ids,
    timeMs,
    release: "",
    isConfirmed: true,
    isPartial: false,
    revision: timeMs,
    index: 0,
  };
}

async function trace(files: readonly SnapshotProvenance[], saved: SnapshotProvenance) {
  let comparisons = 0;
  const ancestors = await traceAncestors(files, saved, async ({ memberId }) => {
    comparisons++;
    return memberId === saved.memberId ? "ancestor" : "diverged";
  });
  return { saved: { ...saved, ancestors }, comparisons };
}

test("each job finds exactly its cluster's files, and a steady one compares at most one", () =>
  fc.assert(
    fc.property(
      fc.array(fc.constantFrom(...EVENTS), { maxLength: 60, size: "max" }),
      fc.integer({ min: 1, max: 6 }),
      async (events, keep) => {
        let files: SnapshotProvenance[] = [];
        let [timeMs, history, hasOrigin] = [0, 1, false];
        for (const [position, event] of events.entries()) {
          if (event === "loss") [history, hasOrigin] = [history + 1, false];
          else if (event === "switch") hasOrigin = true;
          else if (event === "save without --keep")
            files.push(record(++timeMs, history, hasOrigin));
          else {
            const other = await trace(files, record(++timeMs, history, hasOrigin));
            const { saved, comparisons } = await trace(files, record(++timeMs, history, hasOrigin));
            const own = files.filter((file) => sharesHistory(file, saved));
            assert.deepEqual(
              own,
              files.filter(({ memberId }) => memberId === saved.memberId),
            );
            if (events[position - 1] === "job") assert.equal(comparisons, hasOrigin ? 0 : 1);
            const expired = own.toReversed().slice(keep - 1);
            files = [
              ...files.filter((file) => !expired.includes(file)),
              ...(event === "job" ? [] : [other.saved]),
              saved,
            ];
          }
        }
      },
    ),
  ));

test("two clusters with one ID share a directory, and a corrupt file does not end a history", async () => {
  const files: SnapshotProvenance[] = [];
  for (let time = 1; time <= 6; time++)
    files.push((await trace(files, record(time, time % 2, false))).saved);
  const saved = record(7, 1, false);
  const ancestors = await traceAncestors(files, saved, async ({ timeMs, memberId }) =>
    timeMs === 5 ? "corrupt" : memberId === "1" ? "ancestor" : "diverged",
  );
  const own = files.filter((file) => sharesHistory(file, { ...saved, ancestors }));
  assert.deepEqual(
    own.map(({ timeMs }) => timeMs),
    [1, 3],
  );
});

test("an expendable file does not vouch for its ancestors, nor reopen the files that it ruled out", async () => {
  const files: SnapshotProvenance[] = [];
  for (const [time, history] of [0, 1, 1, 1].entries())
    files.push((await trace(files, record(time, history, false))).saved);
  const saved = record(4, 2, false);
  const verdicts = ["ancestor", "unproven", "expendable", "expendable"] as const;
  const ancestors = await traceAncestors(files, saved, async ({ timeMs }) => verdicts[timeMs]!);
  assert.deepEqual(
    files.filter((file) => sharesHistory(file, { ...saved, ancestors })),
    files.slice(2),
  );
});
