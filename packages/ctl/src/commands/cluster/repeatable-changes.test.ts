import assert from "node:assert/strict";
import { test } from "node:test";
import { Member } from "@kvorum/proto";
import type { NamedMember } from "../../diagnosis/added-names.ts";
import { countRunning, formatToleranceWarning } from "./fault-tolerance.ts";
import { findAdded } from "./find-added.ts";
import { isAbsent } from "./member-remove.ts";

const unnamed = Member.create({ ID: 2n, peerURLs: ["http://b:2380"], isLearner: true });
const added: NamedMember = { ...unnamed, addedName: "m2" };
const wanted = { ...unnamed, name: "m2" };

test("--if-not-exists finds its member before and after the start and the promotion", () => {
  for (const member of [unnamed, added, wanted, { ...wanted, isLearner: false }]) {
    assert.equal(findAdded([member], wanted), member);
  }
  assert.equal(
    findAdded([added], { ...wanted, name: "m3", peerURLs: ["http://c:2380"] }),
    undefined,
  );
});

test("--if-not-exists rejects a member with another name, address or role", () => {
  const differences = [
    { name: "m3" },
    { peerURLs: ["http://c:2380"] },
    { peerURLs: ["http://b:2380", "http://c:2380"] },
    { isLearner: false },
    { isReadReplica: true },
  ];
  for (const difference of differences) {
    assert.throws(
      () => findAdded([added], { ...wanted, ...difference }),
      /has a learner named m2 at/,
    );
  }
});

test("--if-exists takes a name for absent only if all names are known", () => {
  assert.equal(isAbsent([added], "m2"), false);
  assert.equal(isAbsent([added], "m3"), true);
  assert.equal(isAbsent([unnamed], "8e9e05c52164694d"), true);
  for (const name of ["m2", "db2"]) assert.throws(() => isAbsent([unnamed], name), /cannot tell/);
});

test("the warning counts only the voters that run", () => {
  const up = { name: "m", isLearner: false, isRunning: true };
  const warn = (...members: (typeof up)[]): string => formatToleranceWarning(countRunning(members));
  assert.equal(warn(up, up, up), "");
  assert.match(warn(up, up, { ...up, isLearner: true }), /no failure: quorum requires 2 of 2/);
  assert.match(warn(up, up, { ...up, isRunning: false }), /no failure: quorum requires 2 of 3/);
  assert.match(warn(up, { ...up, name: "" }), /will be unavailable/);
});
