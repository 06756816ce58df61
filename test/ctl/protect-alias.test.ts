import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";

test("a bare `protect set` protects that prefix as in 0.4.0, with a warning", async (t) => {
  const cluster = await Cluster.start({ size: 1, kind: "kvorum" });
  t.after(() => cluster.dispose());
  const ctl = kvorumctl(cluster.endpoints);
  const { code, stderr } = await ctl.run(["protect", "set", "--max-deletes=3"]);
  assert.equal(code, 0, stderr);
  assert.match(stderr, /taking "set" as the prefix/);
  assert.deepEqual(await ctl.json("protect", "list"), {
    protections: [{ prefix: "set", maxDeletes: 3 }],
  });
});
