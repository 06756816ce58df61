import assert from "node:assert/strict";
import { test } from "node:test";
import { encode } from "cborg";
import * as fc from "fast-check";
import { parse } from "yaml";
import { displayLines } from "../history/format-value.ts";
import { loadValueDiff } from "../history/value-diff.ts";
import { isPrintableLine } from "../io/escape.ts";
import { formatYaml } from "../printers/plain/format-yaml.ts";
import { formatJson } from "../printers/plain/json-text.ts";
import { CBOR_PREFIX } from "./cbor.ts";
import { loadDecoder } from "./decoder.ts";
import { SCHEMA_TABLE } from "./schema-table.ts";
import { loadSchema } from "./schema.ts";
import {
  deployment,
  entry,
  field,
  int,
  LAST_APPLIED,
  metadata,
  secret,
  stored,
} from "./testing/objects.ts";

const decoder = await loadDecoder({ showSecrets: false, showManagedFields: false });
const revealing = await loadDecoder({ showSecrets: true, showManagedFields: true });
const compare = await loadValueDiff(decoder);
const [KEY, SECRET_KEY, APP_KEY] = ["/registry/x/y", "/registry/secrets/default/db", "/app/x"];
const PASSWORD = "correct-horse";
const SEEDED = { seed: 1, numRuns: 200 };

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const cbor = (value: unknown): Buffer => Buffer.concat([CBOR_PREFIX, encode(value)]);
const decode = (value: Buffer, key = KEY, using = decoder) => using.decode(Buffer.from(key), value);
const yaml = (value: Buffer, key = KEY, using = decoder): string =>
  displayLines(value, decode(value, key, using)).join("\n");
const diff = (before: Buffer, after: Buffer, key = KEY): string =>
  compare(Buffer.from(key), before, after).join("\n");
const widget = (spec: unknown) => ({ apiVersion: "a.io/v1", kind: "Widget", metadata: {}, spec });

/** Returns every form in which a value is displayed. */
function allViews(value: Buffer, key: string): string[] {
  const decoded = decode(value, key);
  if (decoded === undefined) return [];
  const fields = decoded.fields("value");
  const texts = [decoded.title, decoded.summary(), formatJson(fields)];
  return [...displayLines(value, decoded), ...texts, ...formatYaml(fields).split("\n")];
}

test("protobuf is shown as kubectl does, with inlined fields, special forms and no empty fields", () => {
  const probe = field(10, field(1, field(3, field(1, int(1, 1), int(2, 0), field(3, "http")))));
  const resources = field(8, entry(1, "cpu", field(1, "500m")));
  const container = field(2, field(1, "app"), field(5), resources, probe, int(16, 0));
  const groups = field(14, int(4, 5), field(4, Buffer.from([6, 7])));
  const spec = field(2, container, int(4, 0), int(5, 2n ** 63n - 1n), groups, int(25, -1));
  const pod = stored("v1", "Pod", metadata("web", field(8, int(1, 1e9), int(2, 0))), spec);
  const expected = `apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: "2001-09-09T01:46:40Z"
  name: web
  namespace: default
spec:
  activeDeadlineSeconds: 9223372036854775807
  containers:
  - livenessProbe:
      tcpSocket:
        port: http
    name: app
    resources:
      limits:
        cpu: 500m
  priority: -1
  securityContext:
    supplementalGroups:
    - 5
    - 6
    - 7
  terminationGracePeriodSeconds: 0`;
  assert.equal(yaml(pod), expected);
});

test("unknown fields, fields of an unexpected wire type and unknown kinds are shown by number", () => {
  const unknown = [
    field(90, field(1, "text"), int(2, 7)),
    field(91, Buffer.from([255])),
    int(2, 5),
  ];
  const { metadata: _, ...rest } = parse(
    yaml(stored("v1", "ConfigMap", metadata("a"), ...unknown)),
  );
  const numbered = { "#2": 5, "#90": { "#1": "text", "#2": 7 }, "#91": { base64: "/w==" } };
  assert.deepEqual(rest, { ...numbered, apiVersion: "v1", kind: "ConfigMap" });
  assert.equal(
    decode(stored("a.io/v9", "Novel", metadata("a"), int(2, 1), int(2, 2)))?.summary(),
    "Novel default/a  #2.0=1  #2.1=2",
  );
});

test("a CustomResourceDefinition is converted from its stored version to the served one", () => {
  const type = { kind: "CustomResourceDefinition", metadata: {} };
  const spec = {
    version: "v1",
    versions: [{ name: "v1" }, { name: "v2" }],
    validation: { openAPIV3Schema: {} },
    additionalPrinterColumns: [{ JSONPath: ".a" }],
    preserveUnknownFields: false,
    conversion: { strategy: "Webhook", webhookClientConfig: { url: "u" } },
  };
  const shared = { schema: spec.validation, additionalPrinterColumns: [{ jsonPath: ".a" }] };
  const value = json({ ...type, apiVersion: "apiextensions.k8s.io/v1beta1", spec });
  assert.deepEqual(parse(yaml(value)), {
    ...type,
    apiVersion: "apiextensions.k8s.io/v1",
    spec: {
      conversion: { strategy: "Webhook", webhook: { clientConfig: { url: "u" } } },
      versions: spec.versions.map((version) => ({ ...version, ...shared })),
    },
  });
});

test("every message that the table refers to is in it", async () => {
  const schema = await loadSchema();
  let section = "";
  for (const line of SCHEMA_TABLE.trim().split("\n")) {
    if (line.startsWith("@")) section = line.slice(1);
    else {
      for (const { type } of schema.find(`${section}.${line.split(" ")[0]}`)!.values()) {
        assert.ok(!/[A-Z]/.test(type) || schema.find(type.replace(/^\W+/, "")), type);
      }
    }
  }
});

test("JSON and CBOR keep 64-bit integers, and CBOR has Kubernetes' strings and binary data", () => {
  const text = JSON.stringify(widget("N")).replace('"N"', "[9223372036854775807,1.5]");
  for (const value of [Buffer.from(text), cbor(widget([2n ** 63n - 1n, 1.5]))]) {
    assert.match(yaml(value), /^spec:\n- 9223372036854775807\n- 1.5$/m);
    assert.match(formatJson(decode(value)?.fields("value")), /\[9223372036854775807,1.5\]/);
  }
  assert.match(yaml(cbor(widget(new Map([[Buffer.from("a"), Buffer.from("b")]])))), /^ {2}a: b$/m);
  const tagged = cbor(widget("XY")).toString("latin1").replace("bXY", "\xd6\x41\xff");
  assert.match(yaml(Buffer.from(tagged, "latin1")), /^spec: \/w==$/m);
});

test("any JSON document decodes to the same data, as JSON, CBOR and YAML", async () => {
  const property = fc.property(fc.jsonValue({ maxDepth: 3, stringUnit: "binary" }), (spec) => {
    const expected: unknown = JSON.parse(JSON.stringify(widget(spec)));
    for (const value of [json(expected), cbor(expected)]) {
      const decoded = decode(value)!;
      assert.deepEqual(JSON.parse(formatJson(decoded.fields("v"))), { vObject: expected });
      assert.deepEqual(parse(`${decoded.lines().join("\n")}\n`), expected);
    }
  });
  await fc.assert(property, { ...SEEDED, numRuns: 60 });
});

test("values that only resemble Kubernetes' are not decoded", () => {
  const texts = ["", "k8s", "k8s\0", "k8s\0hello", "k8s:enc:", "k8s:enc:rot13:v1:a:b", "{", "{}"];
  const documents = [widget(1), { kind: "Secret", data: 1 }, { apiVersion: 1, kind: "A" }];
  const values = [...documents.map(json), ...documents.map(cbor), CBOR_PREFIX];
  for (const value of [...texts.map((text) => Buffer.from(text)), ...values]) {
    assert.equal(decode(value, APP_KEY), undefined, value.toString());
  }
  assert.equal(decode(Buffer.from("text"), SECRET_KEY), undefined);
  assert.equal(decode(json({ ...widget(1), metadata: { uid: "1" } }), APP_KEY)?.title, "Widget");
  assert.match(yaml(json({ ...widget("visible"), kind: "Secret" })), /visible/);
});

test("encrypted values show their provider and key, and a diff shows that they changed", () => {
  const encrypted = (text: string): Buffer => Buffer.from(`k8s:enc:kms:v2:vault:${text}`);
  assert.equal(
    yaml(encrypted("a")),
    "# encrypted by Kubernetes (provider kms, key vault, 22 bytes)",
  );
  assert.match(diff(encrypted("a"), encrypted("b")), /the bytes changed; the value is encrypted/);
});

const secretDocument = (password: string) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { annotations: { [LAST_APPLIED]: password, copy: `is ${password}`, owner: "ops" } },
  data: { password: base64(password), user: base64("administrator") },
  stringData: { password },
  future: password,
});
const SECRET_FORMS = [
  secret,
  (password: string) => json(secretDocument(password)),
  (password: string) => cbor(secretDocument(password)),
];
const LEAK = new RegExp(`horse|${base64(PASSWORD).slice(0, 12)}`);

test("Secrets are masked in every format unless asked, and a diff shows which value changed", () => {
  for (const encodeSecret of SECRET_FORMS) {
    const value = encodeSecret(PASSWORD);
    for (const key of [SECRET_KEY, APP_KEY]) {
      assert.ok(decode(value, key)?.object);
      assert.doesNotMatch(allViews(value, key).join("\n"), LEAK);
    }
    assert.ok(yaml(value, KEY, revealing).includes(`password: ${base64(PASSWORD)}`));
    const patch = diff(value, encodeSecret("another-horse"));
    assert.match(
      patch,
      /^- {2}password: "\*{3} \(before\)"\n\+ {2}password: "\*{3} \(after\)"\n {3}user: "\*{3}"$/m,
    );
    assert.doesNotMatch(patch, LEAK);
  }
  assert.match(yaml(json(secretDocument(PASSWORD))), /owner: ops/);
  const withUnknownField = stored("v1", "Secret", metadata("db"), field(9, PASSWORD));
  assert.match(yaml(withUnknownField), /^"#9": "\*{3}"$/m);
});

test("a truncated Secret is hidden, and any other truncated object shows its bytes", () => {
  for (const value of SECRET_FORMS.map((encodeSecret) => encodeSecret(PASSWORD))) {
    for (let length = 4; length < value.length; length++) {
      const part = value.subarray(0, length);
      assert.equal(decode(part, SECRET_KEY)?.showsBytes, false);
      assert.doesNotMatch(yaml(part, SECRET_KEY), LEAK);
    }
    assert.match(yaml(value.subarray(0, -9), APP_KEY), /^# undecodable, and hidden[^\n]*$/);
    assert.equal(decode(value.subarray(0, -9), APP_KEY, revealing)?.showsBytes, true);
  }
  assert.match(yaml(deployment(1).subarray(0, -9)), /^# undecodable Kubernetes object .*\n./);
});

test("diffs hide managedFields, but are never empty if the bytes changed", () => {
  assert.match(
    diff(deployment(2), deployment(3, "hpa")),
    /spec:\n- {2}replicas: 2\n\+ {2}replicas: 3\n/,
  );
  assert.match(diff(deployment(2), deployment(2, "hpa")), /^ # only managedFields[^\n]*$/);
  assert.equal(diff(deployment(2), deployment(2)), "");
  assert.match(
    yaml(deployment(2), KEY, revealing),
    /- fieldsV1:\n +f:spec: \{\}\n +manager: kubectl/,
  );
  assert.equal(
    decode(deployment(3))?.summary(decode(deployment(2))),
    "Deployment default/web  spec.replicas=3",
  );
});

test("deep nesting is printed or reported, and never overflows the stack", () => {
  const inJson = (depth: number): Buffer =>
    Buffer.from(JSON.stringify(widget(0)).replace("0", "[".repeat(depth) + "]".repeat(depth)));
  assert.ok(allViews(inJson(190), KEY).some((line) => line.endsWith("- - []")));
  let [props, unknown] = [field(5, "object"), int(1, 1)];
  for (let i = 0; i < 1000; i++) [props, unknown] = [field(28, props), field(1, unknown)];
  const spec = field(2, field(7, field(4, field(1, props))));
  const definition = stored("apiextensions.k8s.io/v1", "CustomResourceDefinition", spec);
  const inCbor = Buffer.concat([CBOR_PREFIX, Buffer.alloc(50_000, 0x81), Buffer.from([0])]);
  for (const value of [inJson(50_000), definition, inCbor]) {
    assert.match(decode(value)!.title, /^undecodable/);
  }
  assert.match(yaml(stored("v1", "Pod", field(99, unknown))), /base64: /);
});

test("corrupt objects never throw, and nothing decoded contains a control character", async () => {
  const hostile = "\u001b[2J\r\n\u009b\u202e";
  const samples = [
    deployment(2),
    stored("v1", "ConfigMap", metadata(hostile), entry(2, hostile, hostile)),
    Buffer.from(`k8s:enc:aescbc:v1:${hostile}:data`),
    json(widget({ [hostile]: hostile })),
    cbor(widget({ [hostile]: [hostile, 1.5, null] })),
  ];
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 });
  const property = fc.property(fc.constantFrom(...samples), edits, (sample, changes) => {
    const value = Buffer.from(sample);
    for (const [offset, byte] of changes) value[offset % value.length] = byte;
    for (const line of allViews(value, KEY)) assert.ok(isPrintableLine(line), line);
  });
  await fc.assert(property, SEEDED);
});
