import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Event, KeyValue, ResponseHeader, WatchResponse } from "@kvorum/proto";
import * as fc from "fast-check";
import { WatchPosition } from "./watch-position.ts";

function event(modRevision: number, key: string): Event {
  return Event.create({ kv: KeyValue.create({ key: Buffer.from(key), modRevision }) });
}

function created(revision: number): WatchResponse {
  return WatchResponse.create({ created: true, header: ResponseHeader.create({ revision }) });
}

function formatEvents(events: readonly Event[]): string[] {
  return events.map(
    (event) => `${Buffer.from(event.kv?.key ?? []).toString()}@${event.kv?.modRevision}`,
  );
}

/**
 * Returns the responses that a server sends starting at revision `from`, batched and fragmented according to `shape`.
 */
function serverResponses(
  history: readonly Event[],
  from: number,
  shape: { revisionsPerResponse: number; isFragmented: boolean },
): WatchResponse[] {
  const events = history.filter((item) => (item.kv?.modRevision ?? 0) >= from);
  const revisions = [...new Set(events.map((event) => event.kv?.modRevision))];
  const responses: WatchResponse[] = [];
  for (let i = 0; i < revisions.length; i += shape.revisionsPerResponse) {
    const batchRevisions = new Set(revisions.slice(i, i + shape.revisionsPerResponse));
    const part = events.filter((event) => batchRevisions.has(event.kv?.modRevision));
    if (!shape.isFragmented) {
      responses.push(WatchResponse.create({ events: part }));
      continue;
    }
    for (const [j, single] of part.entries()) {
      const fragment = j < part.length - 1;
      responses.push(WatchResponse.create({ events: [single], fragment }));
    }
  }
  return responses;
}

describe("WatchPosition", () => {
  test("a new watch resumes after the revision it was created at", () => {
    const position = new WatchPosition(0);
    assert.equal(position.resume(), 0);
    position.accept(created(7));
    assert.equal(position.resume(), 8);
  });

  test("a watch keeps its start revision until events arrive", () => {
    const position = new WatchPosition(100);
    position.accept(created(7));
    position.accept(WatchResponse.create({ header: ResponseHeader.create({ revision: 50 }) }));
    assert.equal(position.resume(), 100);
    position.accept(WatchResponse.create({ events: [event(120, "a")] }));
    assert.equal(position.resume(), 121);
  });

  test("a progress response advances the position", () => {
    const position = new WatchPosition(3);
    position.accept(created(7));
    const progress = WatchResponse.create({ header: ResponseHeader.create({ revision: 9 }) });
    assert.equal(position.accept(progress), progress);
    assert.equal(position.resume(), 10);
  });

  test("only the first created response is delivered", () => {
    const position = new WatchPosition(0);
    assert.ok(position.accept(created(7)));
    assert.equal(position.accept(created(9)), undefined);
    assert.equal(position.resume(), 8);
  });

  test("every event is delivered once, in order and in whole revisions, wherever streams break", async () => {
    const brokenStream = fc.record({
      responses: fc.nat(6),
      revisionsPerResponse: fc.integer({ min: 1, max: 3 }),
      isFragmented: fc.boolean(),
    });
    const counts = fc.array(fc.integer({ min: 1, max: 3 }), { maxLength: 12 });
    const property = fc.property(
      counts,
      fc.array(brokenStream, { maxLength: 8 }),
      (sizes, breaks) => {
        const history = sizes.flatMap((size, i) =>
          Array.from({ length: size }, (_, j) => event(10 + i, `k${j}`)),
        );
        const position = new WatchPosition(0);
        const seen: Event[] = [];
        position.accept(created(9));
        const finalStream = { responses: Infinity, revisionsPerResponse: 2, isFragmented: true };
        for (const stream of [...breaks, finalStream]) {
          const sent = serverResponses(history, position.resume(), stream);
          for (const response of sent.slice(0, stream.responses)) {
            seen.push(...(position.accept(response)?.events ?? []));
          }
        }
        assert.deepEqual(formatEvents(seen), formatEvents(history));
      },
    );
    await fc.assert(property, { numRuns: 300 });
  });
});
