import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { OpenStreams } from "./stream-table.ts";
import { Http2Stream, type StreamHost } from "./stream.ts";

const host = {} as StreamHost;
const createStream = (id: number): Http2Stream => new Http2Stream(id, host, 0, -1);

const sortedIds = (streams: Iterable<Http2Stream>): number[] =>
  [...streams].map(({ id }) => id).toSorted((a, b) => a - b);

test("lookup by id matches a Map, for any id gaps and any set of open streams", async () => {
  const step = fc.oneof(
    { weight: 3, arbitrary: fc.record({ skip: fc.constantFrom(0, 0, 0, 1, 15, 16, 1023, 1024) }) },
    { weight: 2, arbitrary: fc.record({ close: fc.nat() }) },
  );
  const steps = fc.array(step, { maxLength: 3000, size: "max" });
  await fc.assert(
    fc.property(steps, (operations) => {
      const open = new OpenStreams();
      const model = new Map<number, Http2Stream>();
      let id = 1;
      for (const operation of operations) {
        if ("skip" in operation) {
          id += 2 * operation.skip;
          const stream = createStream(id);
          open.add(stream);
          model.set(id, stream);
          id += 2;
        } else if (model.size > 0) {
          const closed = [...model.keys()][operation.close % model.size]!;
          open.delete(closed);
          model.delete(closed);
          assert.equal(open.get(closed), undefined);
        }
        assert.equal(open.size, model.size);
      }
      for (const [openId, stream] of model) assert.equal(open.get(openId), stream);
      assert.deepEqual(sortedIds(open.all()), sortedIds(model.values()));
      assert.equal(open.get(id), undefined);
    }),
    { numRuns: 40 },
  );
});

test("deleting an unknown id does not delete the stream in the same slot", () => {
  const open = new OpenStreams();
  open.add(createStream(1));
  open.delete(33);
  assert.equal(open.get(1)?.id, 1);
  assert.equal(open.size, 1);
});
