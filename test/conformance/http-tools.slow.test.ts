/** Tools that speak HTTP/2 but not gRPC: curl, and nghttp2's nghttp and h2load. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { createCertificate } from "./certificate.ts";
import { startInteropService } from "./interop-service.ts";

const dir = makeTempDir("http-tools");
/** An empty gRPC message, and a method that accepts it. */
const MESSAGE = Buffer.alloc(5);
const messageFile = join(dir, "message");
writeFileSync(messageFile, MESSAGE);
const PATH = "/grpc.testing.TestService/EmptyCall";
const CALLS = 5000;

const certificate = createCertificate();

async function skipReason(tool: string, feature: RegExp): Promise<string | false> {
  try {
    const { stdout } = await runCommand(tool, ["--version"]);
    return feature.test(stdout) ? false : `this ${tool} does not speak HTTP/2`;
  } catch {
    return `no ${tool} on this machine`;
  }
}

const noCurl = await skipReason("curl", /\bHTTP2\b/);
const noNghttp = await skipReason("nghttp", /nghttp2/);
const noH2load = await skipReason("h2load", /nghttp2/);

async function run(tool: string, args: readonly string[]): Promise<string> {
  const result = await runCommand(tool, args, { timeoutMs: 60_000 });
  assert.equal(result.code, 0, result.stderr);
  return result.stdout;
}

const GRPC = ["-H", "content-type: application/grpc", "-H", "te: trailers"];

async function curl(origin: string): Promise<void> {
  const body = join(dir, "body");
  const version = origin.startsWith("https") ? "--http2" : "--http2-prior-knowledge";
  const tlsArgs = ["--cacert", certificate.caFile];
  const post = ["--data-binary", `@${messageFile}`, ...GRPC];
  const args = [version, ...tlsArgs, "-sS", "-D", "-", "-o", body, ...post, `${origin}${PATH}`];
  const headers = await run("curl", args);
  assert.match(headers, /^HTTP\/2 200/);
  assert.match(headers, /^grpc-status: 0/m);
  assert.deepEqual(readFileSync(body), MESSAGE);
  const rejected = await run("curl", [version, ...tlsArgs, "-sS", "-D", "-", `${origin}/`]);
  assert.match(rejected, /^HTTP\/2 415/);
}

async function nghttp(origin: string): Promise<void> {
  const args = ["-v", "-d", messageFile, "-H", ":method: POST", ...GRPC, `${origin}${PATH}`];
  const output = await run("nghttp", args);
  assert.match(output, /:status: 200/);
  assert.match(output, /grpc-status: 0/);
  // Send 100 requests on one connection, with padded frames and a header table size of zero.
  const edgeCaseFlags = ["-n", "-m", "100", "-b", "255", "--header-table-size=0", "-s"];
  const batchOutput = await run("nghttp", [...edgeCaseFlags, ...args.slice(1)]);
  assert.equal(batchOutput.match(/ 200 /g)?.length, 100, batchOutput);
}

async function h2load(origin: string): Promise<void> {
  const load = ["-n", String(CALLS), "-c", "10", "-m", "100"];
  const report = await run("h2load", [...load, "-d", messageFile, ...GRPC, `${origin}${PATH}`]);
  assert.match(report, new RegExp(`status codes: ${CALLS} 2xx`));
  assert.match(report, / 0 failed, 0 errored, 0 timeout/);
}

const TOOLS = [
  ["curl", noCurl, curl],
  ["nghttp", noNghttp, nghttp],
  ["h2load", noH2load, h2load],
] as const;

for (const [name, skip, exercise] of TOOLS) {
  test(`${name}, plaintext`, { skip }, async () => {
    const service = await startInteropService();
    await exercise(`http://127.0.0.1:${service.port}`);
    await service.close();
  });

  test(`${name}, over TLS`, { skip }, async () => {
    const service = await startInteropService({ cert: certificate.cert, key: certificate.key });
    await exercise(`https://127.0.0.1:${service.port}`);
    await service.close();
  });
}
