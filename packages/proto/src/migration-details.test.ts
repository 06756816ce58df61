import assert from "node:assert/strict";
import { test } from "node:test";
import { findEtcdVersionProblem } from "./migration-details.ts";

test("other minor versions of etcd are referred to a snapshot", () => {
  for (const version of ["3.4.37", "3.8.0", "3.50.0", "4.5.0", "2.3.8", ""]) {
    assert.match(
      findEtcdVersionProblem(version, "shadow")!,
      /but not with .*kvorumctl snapshot restore/,
      version,
    );
  }
});

test("a voter needs a later patch release than a shadow member", () => {
  const accepts = (version: string) =>
    (["shadow", "voter"] as const).map(
      (role) => findEtcdVersionProblem(version, role) === undefined,
    );
  assert.deepEqual(
    ["3.5.20", "3.5.35", "3.5.36", "3.6.13", "3.6.14", "3.7.0-rc.1", "3.7.1"].map(accepts),
    [
      [false, false],
      [true, false],
      [true, true],
      [true, false],
      [true, true],
      [false, false],
      [true, true],
    ],
  );
});
