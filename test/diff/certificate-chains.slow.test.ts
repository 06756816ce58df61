/** Checks that every outgoing connection trusts the servers that etcdctl trusts, and sends no request to any other. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import dns from "node:dns";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createSecureServer } from "node:http2";
import { syncBuiltinESMExports } from "node:module";
import { type AddressInfo, connect, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { test, type TestContext } from "node:test";
import { createClient } from "@kvorum/client";
import { readPage } from "../../packages/ctl/src/diagnosis/member-http.ts";
import type { Env } from "../../packages/server/src/base/env/env.ts";
import { nodeClock } from "../../packages/server/src/base/env/node-env.ts";
import { silentLog } from "../../packages/server/src/base/env/testing/silent-log.ts";
import { encodeJoinToken } from "../../packages/server/src/base/lib/join-token.ts";
import { startGateway } from "../../packages/server/src/daemon/tcp-proxy/gateway-command.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { freePorts } from "../harness/free-ports.ts";
import { goTools } from "../harness/go-tools.ts";
import { minimalEnv, runCommand, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { type ChainCase, createChains } from "./certificate-chains.ts";

const hasOpenssl = String(spawnSync("openssl", ["version"]).stdout).startsWith("OpenSSL 3");
const tools = await goTools("etcdctl");
const skip = hasOpenssl ? tools.skip : "needs OpenSSL 3";
const { cases, env: hostTrust } = skip === false ? createChains() : { cases: {}, env: {} };
Object.assign(process.env, hostTrust);

/** Starts a server that responds to any call, and a proxy that leads to it from any host name. */
async function serve(t: TestContext, { server: own, host = "127.0.0.1" }: ChainCase) {
  const pair = { cert: own.chain, key: readFileSync(own.keyPath), ciphers: "DEFAULT@SECLEVEL=0" };
  const seen = { requests: 0 };
  const server = createSecureServer({ ...pair, allowHTTP1: true }, (request, response) => {
    seen.requests++;
    request.resume();
    response.setHeader("content-type", "application/grpc");
    response.addTrailers({ "grpc-status": "0" });
    response.end(Buffer.alloc(5));
  });
  server.on("connection", (socket: Socket) => t.after(() => socket.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const proxy = createServer().on("connect", (_, socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(port, "127.0.0.1"), socket, () => undefined);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => [server.close(), proxy.close()]);
  const HTTPS_PROXY = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const env = minimalEnv({ ...hostTrust, HTTPS_PROXY, AWS_EC2_METADATA_DISABLED: "true" });

  /** Reports whether a program sends a request after its first handshake. A program may retry for long, so it is ended. */
  const isTrustedBy = async ([program, ...args]: string[], extra = {}): Promise<boolean> => {
    const before = seen.requests;
    const child = startCommand(program!, args, { env: { ...env, ...extra } });
    let output = "";
    child.stderr!.on("data", (chunk) => (output += String(chunk)));
    const closed = once(child, "close");
    // A join first tests the port without a handshake.
    const connected = once(server, "keylog");
    const [, socket] = await Promise.race([connected, closed.then(() => assert.fail(output))]);
    await new Promise((resolve) => {
      server.once("request", resolve);
      (socket as Socket).once("close", resolve);
    });
    child.kill("SIGKILL");
    await closed;
    return seen.requests > before;
  };
  return { port, url: `https://${host}:${port}`, env, seen, isTrustedBy };
}

for (const [name, one] of Object.entries(cases)) {
  const { ca, host: serverName, error, differs = false } = one;
  test(`the clients ${error ? "reject" : "accept"} ${name}`, async (t) => {
    assert(tools.skip === false);
    const { port, url, env, seen, isTrustedBy } = await serve(t, one);
    const args = [`--endpoints=${url}`, ...(ca ? [`--cacert=${ca.path}`] : []), "put", "a", "1"];
    const isValid = error === undefined;
    assert.equal(await isTrustedBy([tools.path.etcdctl, ...args]), isValid !== differs, "etcdctl");
    seen.requests = 0;

    const [program, ...base] = launcher("kvorumctl");
    const timeouts = ["--dial-timeout=20s", "--command-timeout=20s"];
    const { stderr } = await runCommand(program!, [...base, ...timeouts, ...args], { env });
    assert.match(stderr, error ?? /^$/);
    if (ca) assert.doesNotMatch(stderr, /specify the CA/);

    const endpoint = `https://127.0.0.1:${port}`;
    const tls = { ca: ca && readFileSync(ca.path), serverName };
    const options = { tls, failFast: true, commandTimeoutMs: 30_000 };
    await using client = createClient({ endpoints: [endpoint], ...options });
    const cause = await client.kv.get("a").then(
      () => "",
      (failure: Error) => String(failure.cause),
    );
    assert.match(cause, error ?? /^$/);
    const page = await readPage(endpoint, "/metrics", { tls, timeoutMs: 30_000 });
    assert.equal("value" in page, isValid);
    assert.equal(seen.requests > 0, isValid);
  });
}

// OpenSSL rejects the first of these, and accepts the second.
for (const name of ["the CA's subject", "a negative serial number"]) {
  test(`the other connections agree with etcdctl on ${name}`, { skip }, async (t) => {
    const one = (cases as Record<string, ChainCase>)[name]!;
    const [ca, isValid] = [one.ca!.path, one.error === undefined];
    const [clientPort, peerPort] = await freePorts(2);
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    const member = (...flags: string[]): string[] => [
      ...launcher("kvorum"),
      `--data-dir=${makeTempDir("member")}`,
      `--listen-client-urls=http://127.0.0.1:${clientPort}`,
      `--advertise-client-urls=http://127.0.0.1:${clientPort}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      "--name=m",
      ...flags,
    ];
    const invite = (url: string): string =>
      encodeJoinToken({
        endpoints: [url],
        clusterId: 1n,
        invitation: "i",
        secret: Buffer.alloc(32),
        expiresMs: Date.now() + 600_000,
        name: "m",
        caFingerprint: "",
        certificate: Buffer.alloc(0),
      });
    const peerCa = `--peer-trusted-ca-file=${ca}`;
    const own = (cases as Record<string, ChainCase>)["a plain certificate"]!.server;
    const pair = [`--peer-cert-file=${own.path}`, `--peer-key-file=${own.keyPath}`];
    const mutual = [peerCa, ...pair, "--peer-client-cert-auth"];
    const ctl = launcher("kvorumctl");
    const source = await serve(t, (cases as Record<string, ChainCase>)["a plain certificate"]!);
    const commands: Record<string, (url: string) => string[]> = {
      join: (url) => member(`--join=${invite(url)}`, peerCa),
      shadow: (url) => member(`--shadow=${url}`, peerCa),
      discovery: (url) =>
        member(
          "--discovery-token=t",
          `--discovery-endpoints=${url}`,
          "--discovery-insecure-transport=false",
          `--discovery-cacert=${ca}`,
        ),
      peer: (url) =>
        member(
          `--initial-cluster=m=${peerUrl},o=${url}`,
          "--initial-cluster-state=existing",
          peerCa,
        ),
      "auto-join": (url) =>
        member(`--initial-cluster=m=${peerUrl},o=${url}`, "--auto-join", ...mutual).map((word) =>
          word.replace(peerUrl, `https://127.0.0.1:${peerPort}`),
        ),
      mirror: (url) => [
        ...ctl,
        `--endpoints=${source.url}`,
        `--cacert=${ca}`,
        "make-mirror",
        `--dest-cacert=${ca}`,
        url,
      ],
      S3: (url) => [...ctl, "snapshot", "status", `s3://bucket/a.db?endpoint=${url}`],
    };
    const aws = { AWS_ACCESS_KEY_ID: "a", AWS_SECRET_ACCESS_KEY: "b", AWS_CA_BUNDLE: ca };
    for (const [label, toCommand] of Object.entries(commands)) {
      await t.test(label, async (sub) => {
        const { url, isTrustedBy } = await serve(sub, one);
        assert.equal(await isTrustedBy(toCommand(url), aws), isValid);
      });
    }
    await t.test("gateway", async (sub) => {
      const { port } = await serve(sub, one);
      const record = { name: "127.0.0.1", port, priority: 0, weight: 0 };
      sub.mock.method(dns.promises, "resolveSrv", () => Promise.resolve([record]));
      syncBuiltinESMExports();
      const warn = sub.mock.fn();
      const flags = [
        "--listen-addr=127.0.0.1:0",
        "--discovery-srv=kv.test",
        `--trusted-ca-file=${ca}`,
      ];
      const env = { clock: nodeClock, log: { ...silentLog, warn } } as unknown as Env;
      await (await startGateway(["gateway", "start", ...flags], env)).stop();
      assert.equal(warn.mock.callCount() === 0, isValid);
    });
  });
}
