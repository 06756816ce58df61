import assert from "node:assert/strict";
import { test } from "node:test";
import { assertKeys, assertRead, assertRejected, readInput } from "../testing/read-input.ts";

const HEADER = '"header":{"cluster_id":14841639068965178418,"revision":4}';
const KV_WITH_VALUE = '{"key":"YQ==","mod_revision":2,"value":"eA==","lease":7587899820116905989}';
const KV_WITHOUT_VALUE = '{"key":"Yg==","mod_revision":3}';
const getOutput = (fields: string): string =>
  `{"revision":2,"count":1,"more":false,"kvs":[{"key":"a",${fields}"modRevision":2}]}`;

test("etcdctl JSON is read without losing lease ID precision", async () => {
  const text = `{${HEADER},"kvs":[${KV_WITH_VALUE},${KV_WITHOUT_VALUE}],"count":2}`;
  await assertKeys(text, { a: "x", b: "" });
  await assertKeys(`[${KV_WITH_VALUE},${KV_WITHOUT_VALUE}]`, { a: "x", b: "" });
  await assertKeys(`${KV_WITH_VALUE}\n${KV_WITHOUT_VALUE}`, { a: "x", b: "" });
  await assertKeys(`{${HEADER}}`, {});
  const { leases, isPartial, prefix } = await readInput(text, { prefix: "/p/" });
  assert.deepEqual([[...leases], isPartial, prefix], [[7587899820116905989n], false, undefined]);
});

test("a listing that omits keys is partial", async () => {
  for (const tail of ['"more":true,"count":2', '"count":2']) {
    assert.equal((await readInput(`{${HEADER},"kvs":[${KV_WITH_VALUE}],${tail}}`)).isPartial, true);
  }
});

test("a keys-only or count-only listing is rejected", async () => {
  const keysOnly = `{${HEADER},"kvs":[${KV_WITHOUT_VALUE}],"count":1}`;
  await assertRejected(keysOnly, /--keys-only.*--format etcdctl-keys$/);
  await assertRejected(keysOnly, /--keys-only/, { format: "etcdctl" });
  await assertRejected(`[${KV_WITHOUT_VALUE}]`, /--keys-only/);
  await assertKeys(keysOnly, { b: "" }, { format: "etcdctl-keys" });
  await assertRejected(getOutput(""), /--keys-only/);
  for (const countOnly of [
    `{${HEADER},"count":2}`,
    '{"revision":6,"count":5}',
    "revision: 6\ncount: 0\n",
  ]) {
    await assertRejected(countOnly, /--count-only/, { prefix: "/p/" });
  }
});

test("a truncated YAML listing is rejected", async () => {
  await assertRejected(
    "revision: 2\ncount: 1\nmore: false\nkvs:\n  - key: a\n    value: sec",
    /:5: .*truncated/,
  );
});

test("an embedded JSON value yields its exact bytes or is rejected", async () => {
  await assertKeys(getOutput('"value":{"b": 1},'), { a: '{"b":1}' });
  await assertKeys(getOutput('"value":[1],"valueText":"[ 1.0 ]",'), { a: "[ 1.0 ]" });
  await assertRejected(getOutput('"value":[2],"valueText":"[ 1 ]",'), /value and valueText differ/);
  const yaml = 'revision: 2\nkvs:\n  - key: a\n    value:\n      b: [1, "1", x, null]\n';
  await assertKeys(yaml, { a: '{"b":[1,"1","x",null]}' });
});

test("pairs that may be text or base64 need --format", async () => {
  const text = '{"kvs":[{"key":"YQ==","value":"eA=="}]}';
  await assertRejected(text, /--format etcdctl .* --format get/);
  await assertKeys(text, { a: "x" }, { format: "etcdctl" });
  await assertKeys(text, { "YQ==": "eA==" }, { format: "get" });
});

test("a Consul export is detected by its flags field", async () => {
  const text = '[{"key":"app/","flags":0,"value":null},{"key":"app/a","flags":0,"value":"eA=="}]';
  await assertKeys(text, { "app/": "", "app/a": "x" });
  await assertKeys('[{"key":"a","value":"eA=="}]', { a: "eA==" });
  const flagged = '[{"key":"a","flags":42,"value":"eA=="}]';
  await assertRejected(flagged, /--format consul/);
  await assertKeys(flagged, { a: "x" }, { format: "consul" });
});

test("a nested map is flattened under the prefix", async () => {
  const expected = {
    "/p/a/b": "1.10",
    "/p/a/c": "12345678901234567890",
    "/p/d": '[1.0,"x"]',
    "/p/e": "{}",
    "/p/f": "",
  };
  for (const text of [
    '{"a":{"b":1.10,"c":12345678901234567890},"d":[1.0, "x"],"e":{},"f":""}',
    "a: # comment\n  b: 1.10\n  c: 12345678901234567890\n---\nd:\n- 1.0\n- x\ne: {}\nf:\n",
  ]) {
    await assertKeys(text, expected, { prefix: "/p/" });
    assert.equal((await readInput(text, { prefix: "/p/" })).prefix?.toString(), "/p/");
  }
});

test("a nested map never drops data silently", async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['{"a/b":"secret",\n"a":{"b":2}}', /:2: duplicate key \/p\/a\/b$/],
    ["a:\n  b: 1\na:\n  c: 2\n", /:3: \/p\/a is a duplicate key$/],
    ["a: ~\n", /:1: \/p\/a is null/],
    ["/a: 1\n", /--prefix ""$/],
    ["a: 1\n---\n- b\n", /:3: expected a map/],
  ];
  for (const [text, message] of cases) await assertRejected(text, message, { prefix: "/p/" });
  await assertRejected("a: b\n", /a nested map requires --prefix/);
  await assertRejected("a: b\n", /--prefix \/app\/$/, { prefix: "/app" });
});

test("a nested map may use the names of an export's or a listing's fields", async () => {
  const cases: readonly (readonly [string, Record<string, string>])[] = [
    ["prefix: /p/\n", { "/p/prefix": "/p/" }],
    ['{"prefix":{"a":1}}', { "/p/prefix/a": "1" }],
    ["prefix: a\nlease: 5\n", { "/p/prefix": "a", "/p/lease": "5" }],
    ["key: a\nflags: b\nport: 1\n", { "/p/key": "a", "/p/flags": "b", "/p/port": "1" }],
    ["header: a\ncount: 0\n", { "/p/header": "a", "/p/count": "0" }],
    ['{"header":{"title":"a"}}', { "/p/header/title": "a" }],
    ['{"value":1}', { "/p/value": "1" }],
    ["action: run\n", { "/p/action": "run" }],
    ["kvs: []\n", { "/p/kvs": "[]" }],
  ];
  for (const [text, keys] of cases) await assertRead(text, keys, undefined, { prefix: "/p/" });
  await assertRejected("prefix: /api\n", /a nested map requires --prefix/);
  await assertKeys("prefix: /p/\n---\nkey: /p/a\nvalue: b\n", { "/p/a": "b" }, { prefix: "/p/" });
});

test("a file that may be an entry or a map is read alike in JSON and YAML, with a warning", async () => {
  const [asMap, asEntry] = [/as a nested map; .*--format map/, /as one entry .*--format map/];
  const cases: readonly (readonly [Record<string, string>, Record<string, string>, RegExp])[] = [
    [{ key: "a", value: "secret" }, { "/p/key": "a", "/p/value": "secret" }, asMap],
    [{ key: "/p/a", value: "secret" }, { "/p/a": "secret" }, asEntry],
    [{ key: "/q/a", value: "secret" }, { "/q/a": "secret" }, asEntry],
  ];
  for (const [fields, keys, warning] of cases) {
    const pairs = Object.entries(fields);
    const asWritten = Object.fromEntries(pairs.map(([name, text]) => [`/p/${name}`, text]));
    for (const text of [JSON.stringify(fields), pairs.map((pair) => pair.join(": ")).join("\n")]) {
      await assertRead(text, keys, warning, { prefix: "/p/" });
      await assertRead(text, asWritten, undefined, { prefix: "/p/", format: "map" });
    }
  }
  await assertRead('{"prefix":"/p/"}', {}, /no keys; .*--format map/, { prefix: "/p/" });
  await assertRead('{"prefix":"a"}', { "/p/prefix": "a" }, asMap, { prefix: "/p/" });
  await assertRead("- prefix: /p/\n", {}, undefined, { prefix: "/p/" });
  await assertRead('{"key":"a","value":"b"}', { a: "b" }, undefined, {
    prefix: "/p/",
    format: "jsonl",
  });
});

test("a YAML list keeps the JSON form that 0.3.0 stored", async () => {
  await assertKeys(
    "a: [True, FALSE, .5, 0x1F, +1, Null, ~, 1.10, true]",
    { a: '["True","FALSE",".5","0x1F","+1",null,null,1.10,true]' },
    { prefix: "" },
  );
});

test("an export without keys causes a warning, because it may be a nested map", async () => {
  for (const flags of [{}, { prefix: "/p/" }]) {
    await assertRead('{"prefix":"/p/"}\n', {}, /:1: .* no keys; .*--format map/, flags);
  }
});

test("input that resembles another format is read as a nested map only with --format", async () => {
  for (const text of [
    '{"kye":"a","value":"b"}',
    "Error: context deadline exceeded\n",
    "kvs:\n- a\n",
    '{"revision":8,"deleted":1}',
    '{"action":"get","node":{"key":"/a"}}',
  ]) {
    await assertRejected(text, /--format map/, { prefix: "/p/" });
    assert.ok((await readInput(text, { prefix: "/p/", format: "map" })).keys > 0);
  }
});
