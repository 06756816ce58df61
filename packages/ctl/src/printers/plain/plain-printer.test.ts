import assert from "node:assert/strict";
import { test } from "node:test";
import { BinaryWriter, KeyValue, RangeResponse } from "@kvorum/proto";
import type { Report } from "../../report.ts";
import { Output } from "../output.ts";
import { loadPlainPrinter } from "./plain-printer.ts";

async function print(
  format: string,
  value: string | Uint8Array,
  columns?: number,
): Promise<string> {
  const kv = KeyValue.create({
    key: Buffer.from("k"),
    value: Buffer.from(value as string),
    version: 1,
  });
  const response = RangeResponse.create({ kvs: [kv], count: 1 });
  const report: Report = { kind: "get", response, valueOnly: false };
  const output = new Output(undefined, columns);
  (await loadPlainPrinter(format)).print(report, output);
  return output.stdout.toString("latin1");
}

const printedValueFields = async (value: string | Uint8Array): Promise<string | undefined> =>
  /"key":"k",(.*),"createRevision"/.exec(await print("json", value))?.[1];

function encodeMessage(fields: Readonly<Record<number, string | Uint8Array>>): Buffer {
  const writer = new BinaryWriter();
  for (const [number, value] of Object.entries(fields)) {
    writer.uint32(Number(number) * 8 + 2);
    writer.bytes(Buffer.from(value as string));
  }
  return writer.finish();
}

test("a value is embedded as JSON if it is an object or array, and as text otherwise", async () => {
  assert.equal(
    await printedValueFields(' {"b": 1.10, "a": [ ], "b": 12345678901234567890}'),
    '"value":{"b":1.10,"a":[],"b":12345678901234567890},"valueText":" {\\"b\\": 1.10, \\"a\\": [ ], \\"b\\": 12345678901234567890}"',
  );
  assert.equal(await printedValueFields("10"), '"value":"10"');
  assert.equal(await printedValueFields("{10"), '"value":"{10"');
  assert.equal(await printedValueFields('{"a":"\u202e"}'), '"value":{"a":"\\u202e"}');
  assert.equal(await printedValueFields(Buffer.of(0xff)), '"valueBase64":"/w=="');
});

test("a number stays a number, unless readers would round it or JSON lacks it", async () => {
  const json = { rate: 3.86, rows: [{ rate: -0.5 }], whole: 4, large: 2 ** 60, none: Infinity };
  const table = { header: [], rows: [] };
  const report: Report = { kind: "listing", lines: () => [], table: () => table, json: () => json };
  const output = new Output();
  (await loadPlainPrinter("json")).print(report, output);
  assert.deepEqual(JSON.parse(output.stdout.toString()), {
    ...json,
    large: String(json.large),
    none: "Infinity",
  });
});

test("JSON is indented on a terminal", async () => {
  const text = await print("json", '{"a":{},"b":[{"c":"{,"}]}', 80);
  const lines = [
    '      "value": {',
    '        "a": {},',
    '        "b": [',
    "          {",
    '            "c": "{,"',
  ];
  assert.ok(text.includes(`${lines.join("\n")}\n`), text);
});

test("Kubernetes objects are identified", async () => {
  const type = encodeMessage({ 1: "v1", 2: "Pod" });
  const metadata = encodeMessage({ 1: "web-1", 3: "shop" });
  const value = Buffer.concat([
    Buffer.from("k8s\0"),
    encodeMessage({ 1: type, 2: encodeMessage({ 1: metadata }) }),
  ]);
  const expected = `{"apiVersion":"v1","kind":"Pod","namespace":"shop","name":"web-1","bytes":${value.length}}`;
  assert.ok((await printedValueFields(value))?.startsWith(`"kubernetes":${expected},`));
  assert.match(await print("table", value), /Pod shop\/web-1 \(v1, \d+ bytes\)/);
  assert.doesNotMatch((await printedValueFields(value.subarray(0, -1))) ?? "", /kubernetes/);
});

test("a template preserves the bytes of keys and values and the digits of long numbers", async () => {
  assert.equal(await print("template={{.key}}\\t{{ .value }}", Buffer.of(0xff)), "k\t\xff\n");
  assert.equal(
    await print("template={{.value.id}}", '{"id":12345678901234567890}'),
    "12345678901234567890\n",
  );
});

test("columns keep their order when the first entry lacks a field", async () => {
  const printer = await loadPlainPrinter("table");
  const output = new Output();
  for (const before of [undefined, "old"]) {
    const json = (): unknown => ({ key: "k", before, after: "new" });
    printer.print({ kind: "listing", lines: () => [], json }, output);
  }
  printer.end?.(output);
  assert.match(output.stdout.toString(), /KEY[^\n]*BEFORE[^\n]*AFTER/);
});
