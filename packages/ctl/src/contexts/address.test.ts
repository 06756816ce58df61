import assert from "node:assert/strict";
import { test } from "node:test";
import { hasAddress, isLocal } from "./address.ts";

test("an endpoint matches every spelling of its address", () => {
  const endpoints = ["https://[fd00::1]:2379", "10.0.0.1:2379", "db.example:2379"];
  for (const same of ["[FD00:0::0001]:2379", "[::ffff:10.0.0.1]:2379", "http://DB.example:2379/"]) {
    assert.ok(hasAddress(endpoints, same), same);
  }
  assert.ok(!hasAddress(endpoints, "[fd00::1:2379]:2379"));
});

test("only sockets, loopback and unspecified addresses are host-local", () => {
  const local = ["unix:///run/a", "[0::1]:1", "[::ffff:7f00:1]:1", "LOCALHOST", "[::]", ":2379"];
  const remote = ["127.example.com:1", "0.0.0.0.example.com:1", "[::10]:1"];
  assert.deepEqual([...local, ...remote].filter(isLocal), local);
});
