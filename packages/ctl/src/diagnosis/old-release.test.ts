import assert from "node:assert/strict";
import { test } from "node:test";
import { refuseOldRelease } from "./old-release.ts";

const check = (version: string) =>
  refuseOldRelease("m1", { version, clusterVersion: "0.1.0", certificates: [] });

test("a member before 0.9.0 is refused, and later ones and etcd are not", () => {
  assert.throws(() => check("0.8.1"), /m1 runs Kvorum 0.8.1.*upgrade through 0.9.0/);
  for (const version of ["0.9.0", "0.10.0", "1.0.0"]) check(version);
  refuseOldRelease("m1", undefined);
});
