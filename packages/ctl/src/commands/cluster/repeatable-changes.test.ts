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

const present = Member.create({
  ID: 0x8e9e05c52164694dn,
  name: "node2",
  peerURLs: ["http://host-b:2380", "http://[::1]:2380"],
  clientURLs: ["https://10.0.0.2:2379"],
});

test("--if-exists rejects an argument that resembles a member", () => {
  assert.equal(isAbsent([present], "10276657743932975437"), false);
  const names = ['"node2"', "node2\r", " node2", "NODE2", "node2.", "m1 node2", "m1,node2"];
  const ids = ["8e9e05c52164694d,", "0x8E9E05C52164694D", "8e9e05c5…", "10276657743932975437,"];
  const rounded = ["10276657743932975000", "1.0276657743932975e+19"];
  const urls = [
    "HTTP://Host-B:2380/",
    "host-b:2380,",
    "host-b",
    '["https://10.0.0.2:2379"]',
    "[::1]:2380",
  ];
  for (const argument of [...names, ...ids, ...rounded, ...urls]) {
    assert.throws(() => isAbsent([present], argument), /resembles member node2/, argument);
  }
});

test("--if-exists takes a different name, ID or URL for absent", () => {
  const others = [
    "node",
    "node20",
    "node-2",
    "node2-old",
    "2",
    "8e9e05c52164694e",
    "http://host-b:2381",
  ];
  for (const argument of others) assert.equal(isAbsent([present], argument), true, argument);
  assert.equal(isAbsent([unnamed], "10276657743932975437"), true);
});

test("--if-not-exists rejects a name or an address that resembles a member's", () => {
  const other = { ...wanted, peerURLs: ["http://c:2380"] };
  for (const name of ["Node2", "node2\r", '"node2"', "8e9e05c52164694d"]) {
    assert.throws(() => findAdded([present], { ...other, name }), /resembles member node2/);
  }
  assert.throws(
    () => findAdded([present], { ...other, peerURLs: ["https://host-b:2380"] }),
    /resembles/,
  );
  assert.equal(findAdded([present], { ...other, name: "node20" }), undefined);
});

test("the warning counts only the voters that run", () => {
  const up = { name: "m", isLearner: false, isRunning: true };
  const warn = (...members: (typeof up)[]): string => formatToleranceWarning(countRunning(members));
  assert.equal(warn(up, up, up), "");
  assert.match(warn(up, up, { ...up, isLearner: true }), /no failure: quorum requires 2 of 2/);
  assert.match(warn(up, up, { ...up, isRunning: false }), /no failure: quorum requires 2 of 3/);
  assert.match(warn(up, { ...up, name: "" }), /will be unavailable/);
});
