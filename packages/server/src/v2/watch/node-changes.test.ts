import assert from "node:assert/strict";
import { test } from "node:test";
import { Event, Event_EventType, KeyValue, RangeResponse } from "@kvorum/proto";
import { nodeChanges } from "./node-changes.ts";
import { WatchedPath } from "./watched-path.ts";

test("removing a large directory is one change, and yields to other requests", async () => {
  const changes = Array.from({ length: 1200 }, (_none, at) => {
    const kv = KeyValue.create({ key: Buffer.from(`/dir/${at}`), modRevision: 9 });
    return { event: Event.create({ type: Event_EventType.DELETE, kv }), isExpiry: false };
  });
  const counts = { reads: 0, pauses: 0 };
  const range = (): RangeResponse => {
    counts.reads++;
    return RangeResponse.create();
  };
  const pause = async (): Promise<void> => void counts.pauses++;
  const nodes = await nodeChanges(changes, new WatchedPath("/", true), { range }, pause);
  assert.deepEqual(
    nodes.map(({ path, isDirectory }) => [path, isDirectory]),
    [["/dir", true]],
  );
  assert.deepEqual(counts, { reads: 2, pauses: 2 });
});
