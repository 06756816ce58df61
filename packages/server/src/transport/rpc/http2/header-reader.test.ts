import assert from "node:assert/strict";
import { test } from "node:test";
import { WRITE_ID_METADATA } from "@kvorum/proto";
import * as fc from "fast-check";
import { HeaderReader } from "./header-reader.ts";
import { HpackDecoder } from "./hpack/decoder.ts";
import { OutgoingField } from "./hpack/encoder.ts";
import { HeaderList } from "./hpack/header-list.ts";
import { parseRequestHead, type RequestHead } from "./request-head.ts";

const POST_OVER_HTTP = Buffer.from([0x83, 0x86]);
/** A literal without indexing, with the name of the newest dynamic entry. */
const NEWEST_NAME = [0x0f, 62 - 15];

const encodePath = (path: string): Buffer => new OutgoingField(":path", path).plain;

function read(reader: HeaderReader, path: string, field: Buffer) {
  const block = Buffer.concat([POST_OVER_HTTP, encodePath(path), field]);
  const head = reader.readRequest(block, 0, block.length);
  // A connection reuses its input buffer.
  block.fill(0);
  return head;
}

test("a repeated path is decoded once, although another field changes the table in each block", () => {
  const decoder = new HpackDecoder(4096);
  const [first, second] = ["1", "2"].map((id) => {
    const block = Buffer.concat([encodePath("/a/b"), new OutgoingField("id", id).indexing]);
    const list = new HeaderList();
    decoder.decode(block, 0, block.length, list);
    return list.fields[0]!;
  });
  assert.equal(first?.value, "/a/b");
  assert.equal(second, first);
});

test("each request gets its own path and metadata, with more and longer paths than are cached", () => {
  const reader = new HeaderReader();
  for (let i = 0; i < 500; i++) {
    const path = `/service/${(i * i) % 23}`.repeat(i % 7 === 0 ? 50 : 1);
    const head = read(reader, path, new OutgoingField("id", String(i)).indexing);
    assert.deepEqual([head?.path, head?.get("id")], [path, String(i)]);
  }
});

test("a field with an indexed name is valid only if that name and its own value are", () => {
  for (const [name, indexedValue, value, isValid] of [
    ["id", "1", "2", true],
    ["id", "\n", "2", true],
    ["id", "1", "\n", false],
    ["ID", "1", "2", false],
    ["te", "trailers", "2", false],
  ] as const) {
    const reader = new HeaderReader();
    read(reader, "/", new OutgoingField(name, indexedValue).indexing);
    const head = read(reader, "/", Buffer.from([...NEWEST_NAME, 1, value.charCodeAt(0)]));
    assert.equal(head?.get(name), isValid ? value : undefined);
  }
});

const encodeId = (id: string): Buffer => new OutgoingField(WRITE_ID_METADATA, id).plain;

test("requests that differ only in their write ID share what the server has prepared", () => {
  const reader = new HeaderReader();
  const readId = (id: string) =>
    read(reader, "/", Buffer.concat([encodeId(id), new OutgoingField("a", "b").plain]))!;
  const first = readId("1");
  first.prepared = "prepared";
  const second = readId("a longer one");
  assert.equal(second.prepared, "prepared");
  assert.equal(first.get(WRITE_ID_METADATA), "1");
  assert.equal(second.get(WRITE_ID_METADATA), "a longer one");
});

test("the caches do not change the head of any block with write IDs", async () => {
  const ids = ["", "1", "22", "0".repeat(40), "~~~~", " 1", "\n", "~".repeat(127)];
  const id = fc.constantFrom(...ids.map(encodeId));
  const other = fc.constantFrom(
    Buffer.of(0x80 + 62),
    Buffer.from([...NEWEST_NAME, 1, 0x31]),
    encodeId("other"),
    new OutgoingField(WRITE_ID_METADATA, "indexed").indexing,
    new OutgoingField("a", "indexed").indexing,
    new OutgoingField("a", "b").plain,
  );
  const others = fc.array(other, { maxLength: 1 });
  const describe = (head?: RequestHead) =>
    head && [head.fields, head.bytes, head.get(WRITE_ID_METADATA), head.get("a")];
  await fc.assert(
    fc.property(fc.array(fc.tuple(others, id, others), { minLength: 30 }), (requests) => {
      const [reader, decoder] = [new HeaderReader(), new HpackDecoder(4096)];
      for (const fields of [[new OutgoingField("a", "first").indexing], ...requests]) {
        const block = Buffer.concat([POST_OVER_HTTP, encodePath("/"), ...fields.flat()]);
        const list = new HeaderList();
        decoder.decode(block, 0, block.length, list);
        const head = reader.readRequest(block, 0, block.length);
        assert.deepEqual(describe(head), describe(parseRequestHead(list)));
      }
    }),
  );
});
