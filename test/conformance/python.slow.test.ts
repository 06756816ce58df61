/** Uses Python's grpcio, which wraps the gRPC C core, as the client. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { openPython } from "../harness/python.ts";
import { runCommand } from "../harness/run-command.ts";
import { createCertificate } from "./certificate.ts";
import { startInteropService } from "./interop-service.ts";

const script = join(import.meta.dirname, "../clients/python/conformance.py");

const { skip, path: python } = await openPython();
const certificate = createCertificate();

async function run(args: readonly string[]): Promise<void> {
  const options = { env: process.env, timeoutMs: 90_000 };
  const result = await runCommand(python, [script, ...args], options);
  assert.equal(result.code, 0, result.stderr);
  assert.match(result.stdout, /^ok$/m);
}

test("all RPC types, plaintext", { skip }, async () => {
  const service = await startInteropService();
  await run([`127.0.0.1:${service.port}`]);
  await service.close();
});

test("all RPC types, over TLS", { skip }, async () => {
  const { caFile, cert, key } = certificate;
  const service = await startInteropService({ cert, key });
  await run([`127.0.0.1:${service.port}`, caFile]);
  await service.close();
});
