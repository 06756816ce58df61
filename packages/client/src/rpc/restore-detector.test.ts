import assert from "node:assert/strict";
import { test } from "node:test";
import { ResponseHeader, type RestorePoint, setRestorePoint } from "@kvorum/proto";
import { type HistoryPosition, RestoreDetector } from "./restore-detector.ts";

const DAY_MS = 86_400_000;
const BEFORE = { clusterId: 7n, revision: 100, raftTerm: 250_000_000 };

const CASES: readonly [string, Partial<HistoryPosition>, elapsedMs: number, isRestored: boolean][] =
  [
    ["further writes", { revision: 5000 }, 0, false],
    ["a few leader transfers", { raftTerm: BEFORE.raftTerm + 5 }, 0, false],
    ["a day of elections", { raftTerm: BEFORE.raftTerm + 80_000 }, DAY_MS, false],
    ["a day of heavy writes", { revision: 3e9 }, DAY_MS, false],
    ["a header from grpc-proxy", { clusterId: 0n, revision: 0, raftTerm: 0 }, 0, false],
    ["another cluster ID", { clusterId: 8n }, 0, true],
    ["a lower revision", { revision: 99 }, 0, true],
    ["a lower term", { revision: 200, raftTerm: 2 }, 0, true],
    ["a revision bump", { revision: 100 + 1e9 }, 1000, true],
    ["a term from a later clock", { raftTerm: BEFORE.raftTerm + 4000 }, 60_000, true],
  ];

for (const [title, changes, elapsedMs, isRestored] of CASES) {
  test(`${title} ${isRestored ? "shows a" : "is no"} restore`, (t) => {
    const detector = new RestoreDetector(BEFORE);
    const later = performance.now() + elapsedMs;
    t.mock.method(performance, "now", () => later);
    assert.equal(detector.isRestored({ ...BEFORE, ...changes }), isRestored);
  });
}

test("the term of a member that is cut off does not make the cluster's look lower", () => {
  const detector = new RestoreDetector();
  detector.record({ ...BEFORE, raftTerm: BEFORE.raftTerm + 9 }, false);
  assert.equal(detector.isRestored(BEFORE), false);
});

function stating(point: Partial<RestorePoint>, changes: Partial<HistoryPosition>): ResponseHeader {
  const header = ResponseHeader.create({ ...BEFORE, ...changes });
  setRestorePoint(header, { revision: 0, raftTerm: 0, ...point });
  return ResponseHeader.decode(ResponseHeader.encode(header));
}

test("a stated restore counts, however little the revision or the term has risen", () => {
  const detector = new RestoreDetector(BEFORE);
  const raftTerm = BEFORE.raftTerm + 1;
  assert.equal(detector.isRestored(stating({ raftTerm }, { raftTerm })), true);
  assert.equal(detector.isBumped(stating({ revision: 102 }, { revision: 102 })), true);
  // The member would not cancel a watch from revision 101.
  const next = stating({ revision: 101 }, { revision: 101 });
  assert.deepEqual([detector.isRestored(next), detector.isBumped(next)], [true, false]);
});

test("an earlier restore point rules out a restore, however far they have risen", () => {
  const header = stating(BEFORE, { revision: 5e9, raftTerm: BEFORE.raftTerm + 4000 });
  assert.equal(new RestoreDetector(BEFORE).isRestored(header), false);
});

test("a revision that the application has chosen may precede the restore point", () => {
  const detector = new RestoreDetector({ ...BEFORE, revision: 1, raftTerm: 0 });
  assert.equal(detector.isRestored(stating(BEFORE, {})), false);
});
