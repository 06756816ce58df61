import assert from "node:assert/strict";
import { Socket } from "node:net";
import { test } from "node:test";
import { ConnectionLimit, type ConnectionUsage, getConnectionUsage } from "./connection-limit.ts";

test("unused connections are closed first, then idle ones, then those of the busiest host", () => {
  const closed: string[] = [];
  const limit = new ConnectionLimit(8, (address) => closed.push(address.split(":")[0]!));
  const open = (host: string, usage: Partial<ConnectionUsage>): void => {
    const socket = Object.defineProperty(new Socket(), "remoteAddress", { value: host });
    Object.assign(getConnectionUsage(socket), usage);
    limit.add(socket);
  };
  open("established", { lastRequestMs: 1 });
  open("established", { lastRequestMs: 1 });
  open("raft", { isEssential: true });
  open("watcher", { lastRequestMs: 2, openRequests: 1 });
  open("idle", { lastRequestMs: 3 });
  open("unused", {});
  for (let count = 0; count < 6; count++) open("leak", { lastRequestMs: 4, openRequests: 1 });
  open("operator", {});
  open("leak", {});
  assert.deepEqual(closed, ["unused", "idle", "leak", "leak", "leak", "leak"]);
  assert.equal(limit.size, 8);
});
