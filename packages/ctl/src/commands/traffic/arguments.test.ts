import assert from "node:assert/strict";
import { test } from "node:test";
import { ExitCode } from "../../exit-codes.ts";
import { run } from "../../run.ts";
import { MemoryIo } from "../../testing/memory-io.ts";
import { parseByteRate, parseRequestRate } from "./arguments.ts";
import { formatExactSize } from "./format-limit.ts";

test("rates accept units and a /s suffix", () => {
  assert.deepEqual(["500", "1.1k", "2K/s"].map(parseRequestRate), [500, 1100, 2000]);
  assert.deepEqual(["100", "10MB/s", "1.5 KiB"].map(parseByteRate), [100, 1e7, 1536]);
});

test("a listed size parses to the same number", () => {
  const sizes = [1, 1536, 1e7, 2 ** 20, 5e9, 1_234_567];
  assert.deepEqual(sizes.map(formatExactSize).map(parseByteRate), sizes);
});

const MISTAKES: readonly (readonly [string, RegExp])[] = [
  ["top --sort cpu", /use one of time, requests, bytes, watchers, leases/],
  ["top --limit 0", /--limit must be from 1/],
  ["client kill", /nothing is selected; expected user, address or connection/],
  ["client kill --user alice", /--user is the user that you log in as.*client kill user alice/],
  ["client kill alice", /unexpected "alice"/],
  ["client kill user ", /user needs a value/],
  ["client kill user a user b", /user is given twice/],
  ["client kill address example.com", /use IP or IP:PORT/],
  ["client kill connection 42", /use MEMBER\/ID/],
  ["client kill connection m1/0", /use MEMBER\/ID/],
  ["client kill user a --block 2h", /at most 1h/],
  ["limit set user a", /--requests, --bytes or both/],
  ["limit set prefix --requests 1", /prefix needs a value/],
  ["limit set user a prefix /a --requests 1", /not both/],
  ["limit set user a --requests 0", /invalid --requests "0"/],
  ["limit set user a --requests 0.5", /invalid --requests/],
  ["limit set user a --requests 60/m", /invalid --requests/],
  ["limit set user a --bytes 10XB", /invalid --bytes/],
  ["limit set user a --exempt", /only a prefix/],
  ["limit set prefix /a --exempt --requests 1", /cannot be combined/],
  ["protect set", /set takes one prefix/],
  ["protect set a b", /set takes one prefix/],
  ["protect unset", /unset takes one prefix/],
  ["block set", /nothing is selected/],
  ["block set user a --for 0s", /--for must be above 0/],
  ["block unset address [::1]:80", /a block has no port/],
  ["block list a", /no arguments/],
  ["protect set /a --max-deletes 0", /at least 1/],
];

test("invalid arguments get one line, before any connection is made", async () => {
  for (const [line, message] of MISTAKES) {
    const io = new MemoryIo(line.split(" "));
    assert.equal(await run(io), ExitCode.badArgs, line);
    assert.match(io.stderr, /^Error: .*\n$/, line);
    assert.match(io.stderr, message, line);
  }
});

test("a prefix or an unknown verb in place of a subcommand fails", async () => {
  for (const line of [
    "protect /a",
    "protect /a --max-deletes 1",
    "protect -- /a",
    "protect remove /a",
    "client unblock user a",
  ]) {
    const io = new MemoryIo(line.split(" "));
    assert.notEqual(await run(io), 0, line);
    assert.match(io.stderr, /^Error: unknown (command|flag)/, line);
  }
});

test("completion offers the selectors that are not yet given", async () => {
  const io = new MemoryIo(["__complete", "client", "kill", "address", "::1", ""]);
  await run(io);
  assert.match(io.stdout, /^connection\nuser\n/);
});
