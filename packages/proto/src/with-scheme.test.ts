import assert from "node:assert/strict";
import { test } from "node:test";
import { withScheme } from "./with-scheme.ts";

test("an address without a scheme gets one, and others are unchanged", () => {
  for (const address of ["10.0.0.1:2380", "[::1]:2380", "localhost:2379", "m1.example", ":2380"]) {
    assert.equal(withScheme(address, "https"), `https://${address}`);
  }
  for (const url of ["http://10.0.0.1:2380", "HTTPS://m1:2380", "unix:///tmp/a", "unix:/tmp/a"]) {
    assert.equal(withScheme(url, "https"), url);
  }
});
