import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue, RangeResponse } from "@kvorum/proto";
import type { UiContext } from "../context.ts";
import { DetailsPane } from "./details-pane.ts";

/** Leaves ten rows for the value, of which the last counts the hidden lines. */
const SIZE = { columns: 40, rows: 13 };

test("a long value scrolls by pages, and jumps to either end", async () => {
  const value = Buffer.from(Array.from({ length: 50 }, (_, i) => `line ${i}`).join("\n"));
  const response = RangeResponse.create({ kvs: [KeyValue.create({ value })], count: 1 });
  const session = { call: () => Promise.resolve(response) };
  const pane = new DetailsPane({ session, redraw: () => undefined } as unknown as UiContext);
  pane.show(Buffer.from("key"));
  await pane.refresh();
  const firstLineAfter = (...keys: string[]): string | undefined => {
    for (const key of keys) pane.onKey(key);
    return pane.lines(SIZE)[3]?.cells[0]?.text;
  };
  assert.equal(firstLineAfter(), "line 0");
  assert.equal(firstLineAfter("pagedown", "pagedown"), "line 18");
  assert.equal(firstLineAfter("pageup"), "line 9");
  assert.equal(firstLineAfter("G"), "line 40");
  // Both keys can arrive before the next frame.
  assert.equal(firstLineAfter("G", "g"), "line 0");
});
