import assert from "node:assert/strict";
import dns from "node:dns";
import { test } from "node:test";
import { promisify } from "node:util";
import { TCP_OPTIONS } from "./tcp-options.ts";

const LOOPBACK = { address: "127.0.0.1", family: 4 };
/** No host has a route to a link-local address without a zone. */
const UNROUTED = { address: "fe80::1", family: 6 };

test("addresses without a route are left out, unless there are no others", {
  skip: process.platform !== "linux",
}, async (t) => {
  let records = [UNROUTED, LOOPBACK, UNROUTED];
  t.mock.method(dns.promises, "lookup", () => Promise.resolve(records));
  const lookup = promisify(TCP_OPTIONS.lookup!);
  assert.deepEqual(await lookup("a.invalid", { all: true }), [LOOPBACK]);
  assert.equal(await lookup("a.invalid", {}), LOOPBACK.address);
  records = [UNROUTED, UNROUTED];
  assert.deepEqual(await lookup("a.invalid", { all: true }), records);
});
