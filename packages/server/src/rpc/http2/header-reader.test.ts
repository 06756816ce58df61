import assert from "node:assert/strict";
import { test } from "node:test";
import { HeaderReader } from "./header-reader.ts";
import { HpackDecoder } from "./hpack/decoder.ts";
import { OutgoingField } from "./hpack/encoder.ts";
import { HeaderList } from "./hpack/header-list.ts";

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
