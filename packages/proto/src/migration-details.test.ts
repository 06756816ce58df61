import assert from "node:assert/strict";
import { test } from "node:test";
import { findEtcdConversionProblem, findEtcdVersionProblem } from "./migration-details.ts";

const PLAIN = { hasAuth: false, hasAlarm: false };

test("other minor versions of etcd are referred to a snapshot", () => {
  for (const version of ["3.3.25", "3.8.0", "3.40.0", "3.50.0", "4.5.0", "2.3.8", ""]) {
    assert.match(
      findEtcdVersionProblem(version, "shadow")!,
      /but not with .*kvorumctl snapshot restore/,
      version,
    );
    assert.match(findEtcdConversionProblem(version)!, /kvorumctl snapshot restore/, version);
  }
});

test("the earliest release that qualifies depends on the role, on auth and on alarms", () => {
  const findFirst = (...args: [role: "shadow" | "voter", usage?: typeof PLAIN]) =>
    [5, 6, 7].map((minor) =>
      Array.from({ length: 50 }, (_, patch) => `3.${minor}.${patch}`).find(
        (version) => findEtcdVersionProblem(version, ...args) === undefined,
      ),
    );
  assert.deepEqual(findFirst("shadow"), ["3.5.15", "3.6.0", "3.7.0"]);
  assert.deepEqual(findFirst("voter", PLAIN), ["3.5.15", "3.6.0", "3.7.0"]);
  assert.deepEqual(findFirst("voter", { ...PLAIN, hasAuth: true }), ["3.5.30", "3.6.11", "3.7.0"]);
  assert.deepEqual(findFirst("voter", { ...PLAIN, hasAlarm: true }), ["3.5.36", "3.6.14", "3.7.1"]);
  assert.deepEqual(findFirst("voter"), ["3.5.36", "3.6.14", "3.7.1"]);
  assert.notEqual(findEtcdVersionProblem("3.7.0-rc.1", "shadow"), undefined);
});

test("every other release from 3.4 on converts with a stop, except 3.5.0 to 3.5.2", () => {
  for (const version of ["3.4.23", "3.5.3", "3.5.10", "3.5.14"]) {
    assert.match(findEtcdVersionProblem(version, "voter", PLAIN)!, /--adopt-all-at-once/, version);
    assert.equal(findEtcdConversionProblem(version), undefined, version);
  }
  for (const version of ["3.5.0", "3.5.2"]) {
    assert.match(findEtcdVersionProblem(version, "voter", PLAIN)!, /snapshot restore/, version);
    assert.match(findEtcdConversionProblem(version)!, /snapshot restore/, version);
  }
});
