import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { lookUp, lookUpOne } from "./look-up.ts";
import { TCP_OPTIONS } from "./tcp-options.ts";

test("callers share a lookup in progress, and its result is not kept", async (t) => {
  const failure = new Error("no response");
  const { mock } = t.mock.method(dns.promises, "lookup", () => Promise.reject(failure));
  const socket = connect({ host: "a.invalid", port: 1, ...TCP_OPTIONS });
  const calls = [once(socket, "connect"), lookUp("a.invalid"), lookUp("b.invalid")];
  await Promise.all(calls.map((call) => assert.rejects(call, failure)));
  assert.equal(mock.callCount(), 2);

  mock.mockImplementation((() =>
    Promise.resolve([
      { address: "::1", family: 6 },
      { address: "127.0.0.1", family: 4 },
    ])) as never);
  assert.equal(await lookUpOne("a.invalid"), "127.0.0.1");
});
