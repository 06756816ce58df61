import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  type ExactInt64,
  getExact,
  setExact,
  Watch,
  WatchCancelRequest,
  WatchCreateRequest,
} from "@kvorum/proto";
import { serveApi } from "./testing/api-client.ts";
import { openLocalMember } from "./testing/local-member.ts";

const [A, B] = [2n ** 62n, 2n ** 62n + 1n];

async function open(t: TestContext) {
  const { member, watch } = await openLocalMember();
  const api = await serveApi(member);
  const stream = api.stream(Watch.watch);
  t.after(async () => {
    stream.duplex.cancel();
    await api.close();
  });
  return {
    store: watch.t,
    create: (id: ExactInt64, fields: Partial<WatchCreateRequest> = {}): void => {
      const request = WatchCreateRequest.create({ key: Buffer.from("k"), ...fields });
      stream.send({ createRequest: setExact(request, "watchId", id) });
    },
    cancel: (id: ExactInt64): void => {
      stream.send({ cancelRequest: setExact(WatchCancelRequest.create(), "watchId", id) });
    },
    /** Returns the ID and the kind of the next response. */
    next: async (): Promise<string> => {
      const response = await stream.next();
      const { created, canceled, compactRevision, fragment, events } = response;
      const flags = { created, canceled, compactRevision, fragment, events: events.length };
      const kinds = Object.entries(flags).flatMap(([name, value]) => (value ? [name] : []));
      return [getExact(response, "watchId"), ...kinds].join(" ");
    },
  };
}

test("every 64-bit ID names its own watcher in all responses", async (t) => {
  const { store, create, cancel, next } = await open(t);
  const ids = [A, B, 2n ** 53n, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n), -B, -2, 2 ** 53 - 1];
  for (const id of ids) {
    create(id);
    assert.equal(await next(), `${id} created`);
  }
  create(B);
  assert.equal(await next(), "-1 created canceled");
  cancel(A + 2n);
  cancel(B);
  assert.equal(await next(), `${B} canceled`);

  const expected = ids.filter((id) => id !== B).map((id) => `${id} events`);
  // Watchers share the larger event without copying it.
  for (const bytes of [1, 300_000]) {
    store.put("k", "v".repeat(bytes));
    const received: string[] = [];
    while (received.length < expected.length) received.push(await next());
    assert.deepEqual(received.toSorted(), expected.toSorted());
  }
});

test("the fragments of a large revision carry the exact ID", async (t) => {
  const { store, create, next } = await open(t);
  for (const key of ["k1", "k2", "k3"]) store.put(key, "v".repeat(900_000));
  create(B, { rangeEnd: Buffer.from("l"), prevKv: true, fragment: true });
  assert.equal(await next(), `${B} created`);
  store.delete("k", "l");
  assert.deepEqual([await next(), await next()], [`${B} fragment events`, `${B} events`]);
});

test("a compacted watcher's ID is free, and one cancel request for it gets a response", async (t) => {
  const { store, create, cancel, next } = await open(t);
  for (const value of ["1", "2"]) store.put("k", value);
  await store.store.compact(3);
  for (const id of [A, B]) {
    create(id, { startRevision: 2 });
    assert.equal(await next(), `${id} created`);
    assert.equal(await next(), `${id} canceled compactRevision`);
  }
  create(A);
  for (const id of [B, B, A, A]) cancel(id);
  create(7);
  for (const expected of [`${A} created`, `${B} canceled`, `${A} canceled`, "7 created"]) {
    assert.equal(await next(), expected);
  }
});
