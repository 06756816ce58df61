/** Runs all cases of the grpc-go interop client that need no cloud credentials, in plaintext and over TLS. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import { createCertificate } from "./certificate.ts";
import { startInteropService } from "./interop-service.ts";

const CASES: readonly string[] = [
  "empty_unary",
  "large_unary",
  "client_streaming",
  "server_streaming",
  "ping_pong",
  "empty_stream",
  "timeout_on_sleeping_server",
  "cancel_after_begin",
  "cancel_after_first_response",
  "status_code_and_message",
  "special_status_message",
  "custom_metadata",
  "unimplemented_method",
  "unimplemented_service",
  "pick_first_unary",
  "rpc_soak",
  "channel_soak",
];
/** The latency limits are generous, so that a loaded host does not fail the test. */
const SOAK_FLAGS = [
  "-soak_per_iteration_max_acceptable_latency_ms=10000",
  "-soak_overall_timeout_seconds=60",
];

const tools = await goTools("interop");
const certificate = createCertificate();

async function runInteropCase(
  port: number,
  name: string,
  extraArgs: readonly string[] = [],
): Promise<void> {
  assert.ok(tools.skip === false);
  const args = ["-server_host=127.0.0.1", `-server_port=${port}`, `-test_case=${name}`];
  const result = await runCommand(tools.path.interop, [...args, ...SOAK_FLAGS, ...extraArgs], {
    timeoutMs: 90_000,
  });
  assert.equal(result.code, 0, result.stderr);
}

for (const name of CASES) {
  test(`${name}, plaintext`, { skip: tools.skip }, async () => {
    const service = await startInteropService();
    await runInteropCase(service.port, name);
    await service.close();
  });

  test(`${name}, over TLS`, { skip: tools.skip }, async () => {
    const { caFile, cert, key } = certificate;
    const service = await startInteropService({ cert, key });
    await runInteropCase(service.port, name, ["-use_tls", "-use_test_ca", `-ca_file=${caFile}`]);
    await service.close();
  });
}
