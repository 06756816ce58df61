import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { ExitCode } from "../../exit-codes.ts";
import { MemoryIo } from "../../testing/memory-io.ts";
import { readKeyFile } from "./key-file.ts";
import { assertKeys, assertRejected, readInput, collectRecords } from "./testing/read-input.ts";

const entry = (key: string): string => `{"key":"${key}","value":""}\n`;

test("an error includes its line number", async () => {
  const validLines = Array.from({ length: 6999 }, (_, i) => entry(`${10_000 + i}`)).join("");
  const cases: readonly (readonly [string | Buffer, RegExp])[] = [
    [
      `${validLines}{"key":"x","value":"cut o`,
      /^standard input:7000: not valid JSON: .*closing quote$/,
    ],
    [`{"key":"x","value":\n${entry("y")}${entry("z")}`, /:1: not valid JSON: expected ","/],
    ['{\n "key": "a",\n "value": secret\n}', /:3: not valid JSON: .*double quotes$/],
    [`[\n${entry("a")},\n${entry("b")}`, /:5: not valid JSON: the file ends too early$/],
    ['\n{"key":"a"}', /:2: value is missing$/],
    ['{"key":"a","value":1}', /:1: value must be a quoted string$/],
    ['[{"key":"a","value":null}]', /:1: value must be a quoted string$/],
    ['{"key":"","value":""}', /:1: key must not be empty$/],
    ['{"key":"a","value":"","leese":"1"}', /:1: unknown field "leese"$/],
    ['{"key":"a","value":"secret","value":""}', /:1: duplicate field "value"/],
    ['{"key":"a","value":"","lease":"x"}', /:1: lease must be a hexadecimal ID/],
    ['{"key":"a","valueBase64":"a"}', /:1: valueBase64 is not valid base64$/],
    ['{"key":"a","value":"\\ud800"}', /:1: value is not valid text/],
    [entry("a") + entry("a"), /:2: duplicate key a$/],
    [entry("b") + entry("a") + entry("b"), /:3: duplicate key b$/],
    [`{"prefix":"/a/"}\n${entry("/b")}`, /:2: \/b is outside the file's prefix \/a\/$/],
    [`${entry("/b")}{"prefix":"/"}`, /:2: prefix must come first$/],
    ["{}", /a nested map requires --prefix/],
    [`${entry("a")}{}`, /:2: key is missing$/],
    ['{"u":"a",\n "v":"b",\n "w":"c",\n "pw": secret}\n', /:4: not valid JSON/],
    ['{"u":\n{"v":"b",\n"pw": secret}}\n', /:3: not valid JSON/],
    ['{"u":[\n{"v":1}\n{"v":2}]}\n', /:3: not valid JSON/],
    [`{"key":"x",\n${entry("y")}`, /:1: not valid JSON/],
    [`${entry("y")}{"key":"x",\n`, /:2: not valid JSON/],
    [Buffer.from(entry("a") + entry("\xe9"), "latin1"), /input: not valid UTF-8/],
    ["- key: a\n  value: b\n- key: [\n", /:3: not valid YAML: /],
    ["- key: a\n  value: b\n- kex: c\n", /:3: unknown field "kex"$/],
    ["/a\nsecret\n", /:1: expected a list of entries/],
  ];
  for (const [text, message] of cases) await assertRejected(text, message);
});

test("entries may be spread over lines, in a sequence or in an array", async () => {
  const entries = [
    { key: "a", value: "1" },
    { key: "b", value: "2" },
  ];
  const pretty = (value: unknown): string => JSON.stringify(value, undefined, 2);
  for (const text of [
    pretty(entries),
    entries.map(pretty).join("\n"),
    entries.map((entry) => `\ufeff${JSON.stringify(entry)}\r\n`).join(""),
    '[{"key":"a","value":1},{"key":"b","value":2}]',
    "[{key: a, value: 1}, {key: b, value: 2},]",
  ]) {
    await assertKeys(text, { a: "1", b: "2" }, { chunkBytes: 3 });
  }
});

test("input without entries declares no prefix, even with --prefix", async () => {
  for (const [text, format] of [
    ["", "env"],
    ["# a\n", "env"],
    ["{}", "map"],
    ["{}", undefined],
    ["--- {}", undefined],
    ["---\n", "yaml"],
    ["[]", "json"],
  ] as const) {
    const { keys, prefix, warnings } = await readInput(text, { format, prefix: "/p/" });
    assert.deepEqual([keys, prefix, warnings], [0, undefined, []]);
  }
});

test("UTF-16 and gzip are decoded, and other binary input is identified", async () => {
  const text = "- key: é\r\n  value: |\r\n    😀\r\n";
  const utf16 = (start: string): Buffer => Buffer.from(start + text, "utf16le");
  for (const bytes of [
    `\ufeff${text}`,
    utf16("\ufeff"),
    utf16("\ufeff").swap16(),
    gzipSync(text),
  ]) {
    await assertKeys(bytes, { é: "😀\n" }, { chunkBytes: 3 });
  }
  await assertRejected(utf16(""), /in UTF-16 with a BOM/);
  await assertRejected(gzipSync(text).subarray(0, -4), /^standard input: the gzip data is corrupt/);
  await assertRejected(
    Buffer.concat([Buffer.alloc(16), Buffer.from("edda0ced", "hex")]),
    /snapshot restore$/,
  );
  await assertRejected(Buffer.alloc(100), /^standard input: this is binary data/);
});

test("a named pipe is read to its end, and its records can be read again", {
  skip: process.platform === "win32" && "Windows has no FIFOs",
}, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "key-file-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "pipe");
  execFileSync("mkfifo", [path]);
  let onProgress = (): void => {};
  const hasRead = new Promise<void>((resolve) => (onProgress = resolve));
  const reading = readKeyFile(path, new MemoryIo([]), { onProgress });
  const pipe = await open(path, "w");
  await pipe.write('{"prefix":"/"}\n');
  await hasRead;
  await pipe.write(`${entry("/b")}\n${entry("/a")}`);
  await pipe.close();
  const file = await reading;
  for (let pass = 0; pass < 2; pass++) {
    assert.deepEqual(
      (await collectRecords(file)).map(({ line }) => line),
      [2, 4],
    );
  }
  await file[Symbol.asyncDispose]();
  await assert.rejects(readKeyFile(directory, new MemoryIo([])), {
    exitCode: ExitCode.io,
    message: /is a directory$/,
  });
});
