import assert from "node:assert/strict";
import { test } from "node:test";
import { Change } from "../change.ts";
import { ChangeWindow } from "./change-window.ts";

test("the window uses its whole size only while a watcher lags", () => {
  const window = new ChangeWindow(80_000, 0);
  let revision = 0;
  /** Each revision counts as 1000 bytes. Returns the number of revisions in the window. */
  const fill = ({ hasSlowWatchers }: { hasSlowWatchers: boolean }): number => {
    for (let i = 0; i < 100; i++) {
      window.add([new Change("k", ++revision, 0, Buffer.alloc(600), false)], hasSlowWatchers);
    }
    return revision + 1 - window.firstRevision;
  };
  assert.equal(fill({ hasSlowWatchers: false }), 11);
  assert.equal(fill({ hasSlowWatchers: true }), 80);
  assert.equal(fill({ hasSlowWatchers: false }), 11, "the window shrinks again");
});
