import assert from "node:assert/strict";
import { test } from "node:test";
import {
  areSameUrls,
  canonicalHost,
  canonicalUrl,
  findSharedUrl,
  isLoopbackHost,
  isUnspecifiedHost,
} from "./address.ts";

test("every spelling of a host has one canonical form", () => {
  for (const [canonical, ...spellings] of [
    ["fd00::1", "FD00:0:0:0:0:0:0:1", "[fd00:0000::0001]", "fd00::0.0.0.1"],
    ["10.0.0.1", "::ffff:10.0.0.1", "[::FFFF:a00:1]", "0:0:0:0:0:ffff:10.0.0.1"],
    ["fe80::1%Eth0", "FE80:0::1%Eth0", "[fe80::1%25Eth0]", "[fe80::1%Eth0]"],
    ["fe80::1%25", "[fe80::1%25]", "[fe80::1%2525]"],
    ["db.example.com", "DB.Example.COM"],
    ["not:an:address"],
  ] as const) {
    for (const host of [canonical, ...spellings]) assert.equal(canonicalHost(host), canonical);
  }
});

test("loopback and unspecified hosts are recognized in any spelling", () => {
  const loopback = ["LocalHost", "localhost.", "127.1.2.3", "[0::1]", "::ffff:7f00:1"];
  const unspecified = ["", "0.0.0.0", "[::]", "0:0:0:0:0:0:0:0", "::ffff:0.0.0.0"];
  const all = [...loopback, ...unspecified, "127.example.com", "::10", "localhost.example.com"];
  assert.deepEqual(all.filter(isLoopbackHost), loopback);
  assert.deepEqual(all.filter(isUnspecifiedHost), unspecified);
});

test("URLs are compared by scheme, address and port", () => {
  assert.equal(canonicalUrl("HTTPS://[FD00:0::1]:02380/"), "https://[fd00::1]:2380");
  assert.equal(canonicalUrl("[::ffff:10.0.0.1]:80"), "10.0.0.1:80");
  assert.equal(canonicalUrl("FD00:0::1"), "fd00::1");
  assert.equal(canonicalUrl("unix://Socket:01"), "unix://Socket:01");
  assert.ok(areSameUrls(["http://A:1", "http://[0::1]:1"], ["http://[::1]:1", "http://a:1"]));
  assert.ok(!areSameUrls(["http://a:1"], ["http://a:1", "http://b:1"]));
  const urls = ["https://a:1", "http://a:2", "http://A:1"];
  assert.equal(findSharedUrl(urls, ["http://a:1"]), "http://A:1");
});
