import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import protobuf from "protobufjs";
import { checkRoutes, readOptions } from "../scripts/proto-options.ts";

const IMPORTS = [
  import.meta.resolve("protobufjs/google/protobuf/descriptor.proto"),
  import.meta.resolve("../packages/proto/proto/options.proto"),
].map((url) => readFileSync(new URL(url), "utf8"));

/** Parses the RPC `Foo.ListCABundles`, whose body is `options`. */
function parseMethod(options: string): protobuf.Method {
  const schema = `syntax = "proto3"; package kvorumpb; message M {}
    service Foo { rpc ListCABundles(M) returns (M) { ${options} } }`;
  const root = new protobuf.Root();
  for (const text of [...IMPORTS, schema]) protobuf.parse(text, root, { keepCase: true });
  return root.lookupService("Foo").methodsArray[0]!;
}

test("an RPC without options is an administrative write, with a derived route and audit action", () => {
  assert.deepEqual(readOptions(parseMethod("")), {
    idempotency: "unknown",
    routes: ["/v3/kvorum/foo/list-ca-bundles"],
    traffic: "admin",
    audit: { category: "admin", name: "foo.list-ca-bundles", hasSecrets: true, isInvited: false },
    isOnLearner: false,
  });
});

test("options replace the defaults, with or without their package name", () => {
  const method = parseMethod(`
    option idempotency_level = NO_SIDE_EFFECTS;
    option (route) = "/v3/a";
    option (kvorumpb.route) = "/v3/b";
    option (traffic) = READ;
    option (audit) = { category: ACCESS, action: "foo.list" };
    option (on_learner) = true;`);
  assert.deepEqual(readOptions(method), {
    idempotency: "no-side-effects",
    routes: ["/v3/a", "/v3/b"],
    traffic: "read",
    audit: { category: "access", name: "foo.list", hasSecrets: false, isInvited: false },
    isOnLearner: true,
  });
  assert.deepEqual(readOptions(parseMethod("option (grpc_only) = true;")).routes, []);
});

test("a mistake in an option is an error that names the RPC", () => {
  for (const [options, message] of [
    ["option (trafic) = READ;", /Foo.ListCABundles: option \(trafic\) is unknown/],
    ["option (traffic) = REED;", /must be one of ADMIN, READ/],
    ["option idempotency_level = NONE;", /must be one of .*NO_SIDE_EFFECTS/],
    ["option (audit) = { has_secret: true };", /has no field has_secret/],
    ["option (audit) = ACCESS;", /must be a message/],
    ['option (on_learner) = "yes";', /must be a bool/],
    ["option (traffic) = READ; option (traffic) = WRITE;", /is set twice/],
    ['option (grpc_only) = true; option (route) = "/v3/a";', /cannot have a route/],
    ['option (route) = "/foo";', /route \/foo must match/],
  ] as const) {
    assert.throws(() => checkRoutes([parseMethod(options)]), message);
  }
  assert.throws(() => checkRoutes([parseMethod(""), parseMethod("")]), /belongs to kvorumpb.Foo/);
});
