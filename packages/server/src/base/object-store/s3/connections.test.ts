/** Where requests go: TLS, proxies and redirects. The host s3.test exists only for the test's own proxy. */
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { syncBuiltinESMExports } from "node:module";
import { connect } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import { test, type TestContext } from "node:test";
import tls from "node:tls";
import { TestCa } from "../../../transport/tls/testing/test-ca.ts";
import { nodeClock } from "../../env/node-env.ts";
import { readObject } from "../object-store.ts";
import { Connections } from "./connections.ts";
import { loadProxySettings } from "./proxy-settings.ts";
import { redirectTarget } from "./redirect.ts";
import { accept, fail, type Handler, KEYS, mock, page } from "./testing/mock-s3.ts";

const ca = new TestCa();
const certificate = ca.issue({ hosts: ["127.0.0.1", "s3.test"] });
const DATA = Buffer.from("data");

async function mockWithTls(t: TestContext, handler: Handler) {
  const s3 = await mock(t, handler, certificate);
  const bundle = `${s3.files.AWS_CONFIG_FILE}.pem`;
  writeFileSync(bundle, ca.cert);
  return { ...s3, environment: { ...KEYS, AWS_CA_BUNDLE: bundle } };
}

test("connections are reused, and the CA bundle is parsed once, even after failures", async (t) => {
  const s3 = await mockWithTls(t, (request, response, count) => {
    if (request.method === "DELETE") {
      return fail(response.setHeader("connection", "close"), 403, "AccessDenied");
    }
    if (request.method === "PUT") return accept(request, response, count);
    return response.end(page([]));
  });
  let connections = 0;
  s3.server.on("secureConnection", () => connections++);
  const parse = t.mock.method(tls, "createSecureContext");
  syncBuiltinESMExports();
  t.after(() => {
    parse.mock.restore();
    syncBuiltinESMExports();
  });
  const store = await s3.open(`endpoint=${s3.endpoint}`, s3.environment);
  for (let round = 0; round < 3; round++) {
    await store.put("a", DATA);
    await store.list("");
    await readObject(store, "a");
  }
  assert.equal(connections, 1);
  await assert.rejects(store.delete(["a", "b", "c"]), { kind: "denied" });
  assert.ok(connections > 3);
  assert.equal(parse.mock.callCount(), 1);
  await assert.rejects(s3.store.list(""), /is not trusted/);
});

test("no connection or session outlives the CA bundle that verified it", async (t) => {
  const s3 = await mockWithTls(t, accept);
  const connections = new Connections(nodeClock);
  t.after(() => connections.close());
  const send = async (pem: string): Promise<void> => {
    connections.configure(Buffer.from(pem), () => undefined);
    const [response] = await once(get(s3.endpoint, { agent: connections.https }), "response");
    await once((response as IncomingMessage).resume(), "close");
  };
  await send(ca.cert);
  await assert.rejects(send(new TestCa("other").cert), /untrusted CA/);
  assert.equal(s3.requests.length, 1);
});

test("a final dot is left out of the server name", async (t) => {
  const s3 = await mockWithTls(t, accept);
  t.mock.method(dns.promises, "lookup", () =>
    Promise.resolve([{ address: "127.0.0.1", family: 4 }]),
  );
  const names: unknown[] = [];
  s3.server.on("secureConnection", (socket: tls.TLSSocket) => names.push(socket.servername));
  await (await s3.open(`endpoint=https://s3.test.:${s3.port}`, s3.environment)).put("a", DATA);
  assert.deepEqual(names, ["s3.test"]);
});

test("HTTPS is tunneled through the proxy, and the server's certificate is verified", async (t) => {
  const s3 = await mockWithTls(t, accept);
  for (const proxy of [await mock(t, accept), await mockWithTls(t, accept)]) {
    const tunnels: string[] = [];
    proxy.server.on("connect", ({ url, headers }: IncomingMessage, socket: Duplex) => {
      if (headers["proxy-authorization"] !== `Basic ${btoa("me:HUSH@")}`) {
        return void socket.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
      }
      tunnels.push(url!);
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      pipeline(socket, connect(s3.port, "127.0.0.1"), socket, () => undefined);
    });
    const open = (host: string, password: string) =>
      s3.open(`endpoint=https://${host}`, {
        ...s3.environment,
        HTTPS_PROXY: proxy.endpoint.replace("//", `//me:${password}@`),
      });
    const store = await open("s3.test", "HUSH%40");
    for (const name of ["a", "b"]) await store.put(name, DATA);
    store.close();
    assert.deepEqual(tunnels, ["s3.test:443"]);
    assert.equal(s3.requests.at(-1)!.headers["proxy-authorization"], undefined);
    await assert.rejects((await open("other.test", "HUSH%40")).put("a", DATA), /ALTNAME/);
    await assert.rejects((await open("s3.test", "HUSH")).put("a", DATA), {
      kind: "misconfigured",
      message: /^(?!.*HUSH).*\(HTTP 407\); check the user and password in HTTPS_PROXY/,
    });
  }
});

test("a role is assumed through the proxy", async (t) => {
  const keys =
    "<AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>";
  const result = `<AssumeRoleResult><Credentials>${keys}</Credentials></AssumeRoleResult>`;
  const s3 = await mockWithTls(t, (request, response, count) =>
    request.method === "POST"
      ? response.end(`<AssumeRoleResponse>${result}</AssumeRoleResponse>`)
      : accept(request, response, count),
  );
  const proxy = await mock(t, accept);
  proxy.server.on("connect", (_, socket: Duplex) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(s3.port, "127.0.0.1"), socket, () => undefined);
  });
  writeFileSync(
    s3.files.AWS_CONFIG_FILE,
    "[profile role]\nrole_arn=arn:aws:iam::1:role/r\nsource_profile=user\n[profile user]\naws_access_key_id=user\naws_secret_access_key=s\n",
  );
  // The SDK reads these variables from the process.
  const variables = { AWS_ENDPOINT_URL_STS: "https://s3.test", AWS_EC2_METADATA_DISABLED: "true" };
  const original = process.env;
  process.env = { ...original, ...variables };
  t.after(() => void (process.env = original));
  const environment = { ...s3.environment, HTTPS_PROXY: proxy.endpoint };
  await (await s3.open("endpoint=https://s3.test&profile=role", environment)).put("a", DATA);
  assert.match(s3.requests.at(-1)!.headers.authorization!, /Credential=role\//);
});

test("plain HTTP is forwarded by the proxy", async (t) => {
  const proxy = await mock(t, (request, response, count) =>
    count === 1 ? accept(request, response, count) : response.writeHead(403).end("<html>"),
  );
  const store = await proxy.open("endpoint=http://s3.test:9000", {
    ...KEYS,
    http_proxy: proxy.endpoint,
  });
  await store.put("a", DATA);
  const { line, headers } = proxy.requests[0]!;
  assert.deepEqual([line, headers.host], ["PUT http://s3.test:9000/bucket/p/a", "s3.test:9000"]);
  await assert.rejects(store.put("a", DATA), /the proxy .* \(HTTP 403\); .* NO_PROXY/);
});

test("a silent proxy times out, and does not delay closing the store", async (t) => {
  const proxy = await mock(t, accept);
  const store = await proxy.open("endpoint=https://s3.test", {
    ...KEYS,
    HTTPS_PROXY: proxy.endpoint,
  });
  let onConnect = (): void => proxy.timeouts.advance(9_000);
  const closes: Promise<unknown>[] = [];
  proxy.server.on("connect", (_, socket: Duplex) => {
    closes.push(
      once(
        socket.resume().on("end", () => socket.destroy()),
        "close",
      ),
    );
    onConnect();
  });
  await assert.rejects(store.put("a", DATA), /the proxy \S+ has not responded/);
  onConnect = () => store.close();
  await assert.rejects(store.put("a", DATA), /the store was closed/);
  await Promise.all(closes);
});

test("each scheme has its own proxy, and a malformed one is not bypassed", async () => {
  const choose = await loadProxySettings({
    HTTPS_PROXY: "proxy.test:3128",
    no_proxy: ".near.test",
  });
  assert.equal(choose("https", "s3.test", 443)?.name, "the proxy http://proxy.test:3128");
  assert.equal(choose("http", "s3.test", 80), undefined);
  for (const host of ["s3.near.test", "127.0.0.1"]) {
    assert.equal(choose("https", host, 443), undefined);
  }
  for (const HTTPS_PROXY of ["socks5://proxy.test", "http://me:100%@proxy.test", "http://a b"]) {
    const malformed = await loadProxySettings({ HTTPS_PROXY });
    assert.throws(
      () => malformed("https", "s3.test", 443),
      /HTTPS_PROXY is not an HTTP proxy's URL/,
    );
  }
});

test("a redirected request is signed again and keeps its query and body", async (t) => {
  const target = await mock(t, (request, response, count) =>
    request.method === "PUT" ? accept(request, response, count) : response.end(page(["p/a"])),
  );
  const { store, requests } = await mock(t, ({ url }, response) =>
    response.writeHead(307, { location: target.endpoint + url!.split("?")[0]! }).end(),
  );
  await store.put("a b", DATA);
  assert.equal((await store.list("")).length, 1);
  const lines = [requests, target.requests].map((all) => all.map(({ line }) => line));
  assert.deepEqual(lines[1], lines[0]);
  assert.deepEqual(target.requests[0]!.body, DATA);
  assert.notEqual(target.requests[0]!.headers.authorization, requests[0]!.headers.authorization);
  const looping = await mock(t, ({ url }, response) =>
    response.writeHead(307, { location: url }).end(),
  );
  await assert.rejects(looping.store.put("a", DATA), /keeps redirecting/);
});

test("a redirect never leads to another party's host or to plain HTTP", () => {
  const follow = (from: string, to: string) => redirectTarget(new URL(from), to, "b");
  const aws = "https://b.s3.us-east-1.amazonaws.com/k";
  for (const [from, to] of [
    ["https://s3.test/b/k", "https://b.s3.test/k"],
    ["http://s3.test/b/k", "https://s3.test:9000/b/k"],
    [aws, "https://b.s3-eu-west-1.amazonaws.com/k"],
  ] as const) {
    assert.equal(follow(from, to), to);
  }
  for (const host of ["other.test", "c.s3.amazonaws.com", "s3-x.us-east-1.elb.amazonaws.com"]) {
    assert.throws(() => follow(aws, `https://${host}/k`), /another host/);
  }
  assert.throws(() => follow("https://s3.test/b/k", aws), /another host/);
  assert.throws(() => follow(aws, aws.replace("https", "http")), /not encrypted/);
});
