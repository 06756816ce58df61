import assert from "node:assert/strict";
import { test } from "node:test";
import { parseUrl } from "./member-url.ts";

test("an error quotes ordinary input, and leaves out a huge one", () => {
  assert.throws(() => parseUrl("http://a:b\t"), { message: /^parse "http:\/\/a:b\\t"/ });
  assert.throws(() => parseUrl("\0".repeat(1_000_000)), {
    message: /^parse \(1000000 characters\): .{1,100}$/,
  });
});
