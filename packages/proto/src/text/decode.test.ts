import assert from "node:assert/strict";
import { PassThrough, Readable } from "node:stream";
import { test } from "node:test";
import { decodeTextFile, pemToUtf8, toUtf8, toUtf8Chunks } from "./decode.ts";

const TEXT = "# é\r\nname: 😀\r";
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");
const ENCODED = ["", "\ufeff"].flatMap((bom) => [
  Buffer.from(bom + TEXT),
  utf16(bom + TEXT),
  utf16(bom + TEXT).swap16(),
]);

test("UTF-8 and UTF-16 are decoded with and without a BOM, whole or byte by byte", async () => {
  for (const bytes of ENCODED) {
    assert.equal(toUtf8(bytes).toString(), TEXT);
    assert.equal(decodeTextFile(bytes), "# é\nname: 😀\n");
    const chunks: Buffer[] = [];
    const source = Readable.from([...bytes].map((byte) => Buffer.of(byte)));
    for await (const chunk of toUtf8Chunks(source)) chunks.push(chunk);
    assert.equal(Buffer.concat(chunks).toString(), TEXT);
  }
});

test("a short line is passed on without waiting for more input", async () => {
  const stream = new PassThrough();
  stream.write("y\n");
  assert.equal(String((await toUtf8Chunks(stream).next()).value), "y\n");
});

test("bytes that are not text are left unchanged", () => {
  for (const hex of ["", "308201ff0aefbbbf00", "fffe00d841"]) {
    assert.equal(pemToUtf8(Buffer.from(hex, "hex")).toString("hex"), hex);
  }
});

test("the BOMs of concatenated PEM files are removed", () => {
  const block = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";
  assert.equal(pemToUtf8(utf16(`\ufeff${block}`.repeat(2))).toString(), block.repeat(2));
});

test("another encoding is rejected with its line", () => {
  const message = "not valid UTF-8; save the file as UTF-8";
  assert.throws(() => decodeTextFile(Buffer.from("a\nb\n\xe9\n", "latin1")), { line: 3, message });
  const appended = Buffer.concat([Buffer.from("a: 1\n"), utf16("b: 2\n")]);
  assert.throws(() => decodeTextFile(appended), { line: 2, message });
  assert.throws(() => decodeTextFile(utf16("\ufeffa").subarray(0, -1)), /not valid UTF-16/);
});
