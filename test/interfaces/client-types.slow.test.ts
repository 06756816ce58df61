import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import * as client from "@kvorum/client";
import { SERVICES } from "@kvorum/proto";
import { SourceTree } from "./source-tree.ts";
import { findUnexportedTypes } from "./unexported-types.ts";

test("the client exports every type in its public signatures", async (t) => {
  const tree = new SourceTree(join(import.meta.dirname, "../.."));
  t.after(() => tree.close());
  const missing = await findUnexportedTypes(tree, "@kvorum/client");
  assert.equal(
    missing.length,
    0,
    `export the type, or tag its user as internal:\n${missing.join("\n")}`,
  );
});

test("the client exports every service, and no value that hides a global", () => {
  const values = new Set<unknown>(Object.values(client));
  assert.ok(SERVICES.every((service) => values.has(service)));
  assert.deepEqual(
    Object.keys(client).filter((name) => name in globalThis),
    [],
  );
});
