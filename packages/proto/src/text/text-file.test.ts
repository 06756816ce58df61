import assert from "node:assert/strict";
import { PassThrough, Readable } from "node:stream";
import { test } from "node:test";
import { decodeChunks, decodeTextFile, pemToUtf8, toUtf8, toUtf8Chunks } from "./text-file.ts";

const TEXT = "# é\r\nname: 😀\r";
const MARKED = `\ufeff${TEXT}`;
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

test("UTF-8, and UTF-16 with a BOM, are decoded whole or in pieces", async () => {
  for (const bytes of [
    Buffer.from(TEXT),
    Buffer.from(MARKED),
    utf16(MARKED),
    utf16(MARKED).swap16(),
  ]) {
    assert.equal(toUtf8(bytes).toString(), TEXT);
    assert.equal(decodeTextFile(bytes), "# é\nname: 😀\n");
    const pieces = [
      bytes.subarray(0, 3),
      ...Array.from(bytes.subarray(3), (byte) => Buffer.of(byte)),
    ];
    const converted = await Array.fromAsync(toUtf8Chunks(Readable.from(pieces)));
    assert.equal(Buffer.concat(converted).toString(), TEXT);
    assert.equal((await Array.fromAsync(decodeChunks(Readable.from(pieces)))).join(""), TEXT);
  }
});

test("a short line is passed on without waiting for more input", async () => {
  const stream = new PassThrough();
  stream.write("y\n");
  assert.equal(String((await toUtf8Chunks(stream).next()).value), "y\n");
});

test("bytes that are not text are left unchanged", () => {
  for (const hex of ["", "308201ff0aefbbbf00"]) {
    assert.equal(pemToUtf8(Buffer.from(hex, "hex")).toString("hex"), hex);
  }
});

test("the BOMs of concatenated PEM files are removed", () => {
  const block = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";
  assert.equal(pemToUtf8(utf16(`\ufeff${block}`.repeat(2))).toString(), block.repeat(2));
});

test("another encoding is rejected with its cause", async () => {
  const cause = /not valid UTF-8, or UTF-16 with a BOM; save the file as UTF-8/;
  for (const bytes of [Buffer.from("a\n\xe9", "latin1"), utf16("\ufeffa").subarray(0, -1)]) {
    assert.throws(() => decodeTextFile(bytes), cause);
    await assert.rejects(Array.fromAsync(decodeChunks(Readable.from([bytes]))), cause);
  }
  assert.throws(() => decodeTextFile(utf16("a: 1\n")), cause);
  assert.throws(
    () => decodeTextFile(Buffer.concat([Buffer.from("a: 1\n"), utf16("b: 2\n")])),
    cause,
  );
});
