import assert from "node:assert/strict";
import { test } from "node:test";
import { CACHE_ENTRIES_MAX, type Connection, ConnectionCache } from "./connection-cache.ts";

test("a full cache closes the least recently used connection", () => {
  const cache = new ConnectionCache();
  const closed: string[] = [];
  const add = (key: string): void => {
    const connection = {
      isIntact: () => true,
      client: {},
      close: () => closed.push(key),
    };
    cache.release(key, connection as unknown as Connection);
  };
  for (let i = 0; i < CACHE_ENTRIES_MAX; i++) add(String(i));
  cache.release("0", cache.take("0"));
  add("new");
  assert.deepEqual([closed, cache.has("1"), cache.has("0")], [["1"], false, true]);
});
