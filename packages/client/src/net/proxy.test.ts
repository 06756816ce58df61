import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { proxyFor } from "./proxy.ts";

const PROXY = "http://proxy.example:3128";

describe("proxyFor", () => {
  const direct: [noProxy: string, host: string, port?: number][] = [
    ["", "localhost"],
    ["", "127.8.9.1"],
    ["", "::1"],
    ["", "::ffff:127.0.0.1"],
    ["*", "db.example"],
    ["db.example", "DB.example"],
    ["other, example", "db.example"],
    [".example", "db.example"],
    ["*.example", "db.example"],
    ["db.example:2379", "db.example"],
    ["10.0.0.0/8", "10.1.2.3"],
    ["10.1.2.3", "10.1.2.3"],
    ["10.1.2.3:2379", "10.1.2.3"],
    ["fd00::/8", "fd12::1"],
    ["[fd12:0::1]:2379", "fd12::1"],
  ];
  for (const [noProxy, host, port = 2379] of direct) {
    test(`${host} is reached directly with NO_PROXY=${noProxy}`, () => {
      const env = { HTTPS_PROXY: PROXY, NO_PROXY: noProxy };
      assert.equal(proxyFor(host, port, env), undefined);
    });
  }

  const proxied: [noProxy: string, host: string][] = [
    ["", "db.example"],
    ["b.example", "db.example"],
    [".db.example", "db.example"],
    ["*.db.example", "db.example"],
    ["db.example:2380", "db.example"],
    ["10.0.0.0/16,10.0.0.0/99", "10.1.2.3"],
    ["10.1.2.3:2380,:2379", "10.1.2.3"],
    ["10.0.0.0/,10.0.0.0/-1,[,%,/", "10.1.2.3"],
    ["2.3", "10.1.2.3"],
    ["localhost", "fd12::1"],
  ];
  for (const [noProxy, host] of proxied) {
    test(`${host} is reached through the proxy with NO_PROXY=${noProxy}`, () => {
      const env = { HTTPS_PROXY: PROXY, NO_PROXY: noProxy };
      assert.deepEqual(proxyFor(host, 2379, env), {
        host: "proxy.example",
        port: 3128,
        credentials: "",
        url: `${PROXY}/`,
      });
    });
  }

  test("a lower-case variable with a password and no scheme is accepted", () => {
    const proxy = proxyFor("db.example", 2379, { https_proxy: "me:p%40ss@proxy.example" });
    const { host, port, credentials } = proxy ?? assert.fail("no proxy");
    assert.deepEqual([host, port, credentials], ["proxy.example", 80, "me:p@ss"]);
  });

  for (const HTTPS_PROXY of [
    "http://me:50%off@proxy.example",
    "me%:a@proxy.example",
    "me:123#4@proxy.example",
    "socks5://",
  ]) {
    test(`${HTTPS_PROXY} is ignored`, () => {
      for (const host of ["127.0.0.1", "db.example"]) {
        assert.equal(proxyFor(host, 2379, { HTTPS_PROXY }), undefined);
      }
    });
  }

  test("a password that is not UTF-8 fails no direct connection", () => {
    assert.equal(proxyFor("localhost", 2379, { HTTPS_PROXY: "me:%ff@proxy.example" }), undefined);
  });

  test("other variables and invalid URLs are ignored", () => {
    const env = { HTTP_PROXY: PROXY, ALL_PROXY: PROXY, grpc_proxy: PROXY, HTTPS_PROXY: "http://" };
    assert.equal(proxyFor("db.example", 2379, env), undefined);
  });
});
