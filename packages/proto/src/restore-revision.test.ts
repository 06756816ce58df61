import assert from "node:assert/strict";
import { test } from "node:test";
import {
  chooseRestoreRevision,
  defaultRestoreRevision,
  provisionalRestoreRevision,
} from "./restore-revision.ts";

const START_MS = Date.UTC(2027, 0, 1);
const WRITES_PER_SECOND = 90_000;
const unexpected = (message: string): never => assert.fail(message);

test("any order of restores, a second apart, exceeds every revision that a client has seen", () => {
  const explore = (backups: readonly number[], nowMs: number): void => {
    if (backups.length > 5) return;
    for (const backup of backups) {
      const revision = chooseRestoreRevision(backup, nowMs, unexpected);
      assert.ok(revision > Math.max(...backups) + 1);
      assert.ok(revision > provisionalRestoreRevision(backup, Math.max(...backups)));
      explore([...backups, revision + WRITES_PER_SECOND], nowMs + 1000);
    }
  };
  explore([7, defaultRestoreRevision(7) + 5], START_MS);
});

test("a clock that is unset or behind the backup causes a warning, and the revision still rises", () => {
  const recent = chooseRestoreRevision(7, START_MS, unexpected);
  for (const [highest, nowMs] of [
    [7, 0],
    [7, Date.UTC(9999, 0, 1)],
    [recent, START_MS - 60_000],
    [recent, START_MS],
  ] as const) {
    const warnings: string[] = [];
    const revision = chooseRestoreRevision(highest, nowMs, (text) => void warnings.push(text));
    assert.equal(revision, defaultRestoreRevision(highest));
    assert.match(warnings.join(), /check the clock/);
  }
});

test("members agree on the provisional revision after their cluster has written to the archive", () => {
  const recent = chooseRestoreRevision(7, START_MS, unexpected);
  for (const revision of [7, recent]) {
    assert.equal(
      provisionalRestoreRevision(revision, revision + 50),
      provisionalRestoreRevision(revision, 2 * recent),
    );
  }
});
