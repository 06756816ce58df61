import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue, RangeResponse, ResponseHeader } from "@kvorum/proto";
import * as fc from "fast-check";
import { textField } from "../../printers/format-key.ts";
import { createJsonPrinter } from "../../printers/json.ts";
import { Output } from "../../printers/output.ts";
import { loadPlainPrinter } from "../../printers/plain/plain-printer.ts";
import type { Printer } from "../../printers/printer.ts";
import { FORMAT_NAMES, type FormatName, loadFormat } from "./formats.ts";
import { type KeyRecord, recordFields } from "./record.ts";
import { edgeCaseBytes, edgeCaseText } from "./testing/arbitraries.ts";
import { assertKeys, readInput, collectRecords } from "./testing/read-input.ts";
import { exactScalar, stringifyYaml } from "../../printers/yaml-writer.ts";

const FC_OPTIONS = { seed: 7, numRuns: 50 };
const EMPTY_PREFIX = Buffer.alloc(0);
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
const record = (key: string, value: string): KeyRecord => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
  lease: 0n,
});

const chunkSizes = fc.constantFrom(61, 65_536);
const arbitraryRecords = fc.uniqueArray(
  fc.record({
    key: edgeCaseBytes.filter((key) => key.length > 0),
    value: edgeCaseBytes,
    lease: fc.constantFrom(0n, 7587862094563246631n, -5n),
  }),
  { selector: ({ key }) => hex(key), maxLength: 6 },
);

async function assertParsesTo(
  text: string | Buffer,
  records: readonly KeyRecord[],
  chunkBytes: number,
) {
  const file = await readInput(text, { chunkBytes });
  const toComparable = ({ key, value, lease }: KeyRecord) => [hex(key), hex(value), lease];
  assert.deepEqual((await collectRecords(file)).map(toComparable), records.map(toComparable));
  assert.ok(records.every(({ key }) => file.has(key)));
  assert.equal(file.isPartial, false);
  return file;
}

async function exportRecords(
  format: FormatName,
  records: readonly KeyRecord[],
  prefix: Buffer = EMPTY_PREFIX,
) {
  const { formatEntry } = await loadFormat(format);
  return [textField("prefix", prefix), ...records.map(recordFields)].map(formatEntry).join("");
}

for (const format of FORMAT_NAMES) {
  test(`all prefixes, keys and values round-trip through ${format}`, async () => {
    const property = fc.property(
      edgeCaseBytes,
      arbitraryRecords,
      chunkSizes,
      async (prefix, generated, size) => {
        const records = generated.map((item) => ({
          ...item,
          key: Buffer.concat([prefix, item.key]),
        }));
        const file = await assertParsesTo(
          await exportRecords(format, records, prefix),
          records,
          size,
        );
        assert.equal(hex(file.prefix!), hex(prefix));
      },
    );
    await fc.assert(property, FC_OPTIONS);
  });

  test(`${format} has no raw control characters`, async () => {
    const records = [record("a\u001b[31m", "\u0085\u202etxt"), record("b", "\u007f\n \n")];
    assert.doesNotMatch(await exportRecords(format, records), /[^\P{C}\n]/u);
  });
}

test("YAML prints multi-line values as blocks, unless they need escapes to be exact", async () => {
  const values = ["x: 1\n \ny: yes\n", "8080", " \n", "a\tb"];
  const text = await exportRecords(
    "yaml",
    values.map((value, i) => record(`/${i}`, value)),
  );
  const entries = ["|\n    x: 1\n     \n    y: yes", '"8080"', '" \\n"', '"a\\tb"'];
  assert.equal(
    text,
    `- prefix: ""\n${entries.map((value, i) => `- key: /${i}\n  value: ${value}\n`).join("")}`,
  );
});

const PRINTERS: Record<string, () => Promise<Printer> | Printer> = {
  "get -w json": () => createJsonPrinter(false),
  "get -w json --hex": () => createJsonPrinter(true),
  "get -o json": () => loadPlainPrinter("json"),
  "get -o yaml": () => loadPlainPrinter("yaml"),
};

for (const [name, load] of Object.entries(PRINTERS)) {
  test(`all keys and values round-trip through ${name}`, async () => {
    const property = fc.property(
      arbitraryRecords,
      chunkSizes,
      fc.boolean(),
      async (records, size, isTerminal) => {
        fc.pre(records.length === 0 || records.some(({ value }) => value.length > 0));
        const kvs = records.map((record) =>
          KeyValue.create({ ...record, createRevision: 2, modRevision: 2, version: 1 }),
        );
        const header = ResponseHeader.create({ revision: 2 });
        const response = RangeResponse.create({ header, kvs, count: kvs.length });
        const output = new Output(undefined, isTerminal ? 80 : undefined);
        (await load()).print({ kind: "get", response, valueOnly: false }, output);
        await assertParsesTo(output.stdout, records, size);
      },
    );
    await fc.assert(property, FC_OPTIONS);
  });
}

test("all values round-trip through a Consul export", async () => {
  const values = fc.array(edgeCaseBytes, { maxLength: 6 });
  const property = fc.property(values, chunkSizes, async (generatedValues, size) => {
    const records = generatedValues.map((value, i) => ({
      key: Buffer.from(`app/${i}`),
      value,
      lease: 0n,
    }));
    const items = records.map(({ key, value }) => ({
      key: key.toString(),
      flags: 0,
      value: base64(value),
    }));
    await assertParsesTo(JSON.stringify(items, undefined, "\t"), records, size);
  });
  await fc.assert(property, FC_OPTIONS);
});

test("all text round-trips through a nested map and .env", async () => {
  const property = fc.property(edgeCaseText, chunkSizes, async (text, chunkBytes) => {
    const flags = { prefix: "/p/", chunkBytes };
    await assertKeys(JSON.stringify({ a: { b: text } }), { "/p/a/b": text }, flags);
    await assertKeys(stringifyYaml({ a: { b: exactScalar(text) } }), { "/p/a/b": text }, flags);
    const quoted = text.replaceAll(/["\\$]/g, "\\$&").replaceAll("\r", "\\r");
    if (!text.includes("\0")) await assertKeys(`A="${quoted}"\r\n`, { "/p/A": text }, flags);
  });
  await fc.assert(property, FC_OPTIONS);
});
