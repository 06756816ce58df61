/**
 * Runs h2spec in strict mode against the HTTP/2 server, in plaintext and over TLS. h2spec targets RFC 7540.
 * RFC 9113 (section 5.3.2) deprecates priorities, but h2spec's priority cases still pass.
 */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import { createCertificate } from "./certificate.ts";
import { startHttpService } from "./http-service.ts";

const CASES_MIN = 140;

const tools = await goTools("h2spec");
const certificate = createCertificate();

interface Report {
  readonly cases: number;
  readonly failed: string[];
}

function readReport(file: string): Report {
  const xml = readFileSync(file, "utf8");
  const cases = [...xml.matchAll(/<testcase ([^>]*)>([\s\S]*?)<\/testcase>/g)];
  const failed = cases
    .filter(([, , body = ""]) => /<(?:failure|error)/.test(body))
    .map(([, attributes = "", body = ""]) => {
      const name = /package="([^"]*)" classname="([^"]*)"/.exec(attributes);
      return `${name?.[1]}: ${name?.[2]} ${body.replaceAll(/<[^>]*>/g, " ").trim()}`;
    });
  return { cases: cases.length, failed };
}

async function runH2spec(port: number, extraArgs: readonly string[]): Promise<Report> {
  assert.ok(tools.skip === false);
  const report = join(mkdtempSync(join(tmpdir(), "kvorum-h2spec-")), "report.xml");
  const args = ["-h", "127.0.0.1", "-p", String(port), "--strict", "-j", report, ...extraArgs];
  await runCommand(tools.path.h2spec, args, { timeoutMs: 120_000 });
  return readReport(report);
}

function assertAllPassed({ cases, failed }: Report): void {
  assert.ok(cases >= CASES_MIN, `only ${cases} cases ran`);
  assert.deepEqual(failed, []);
}

test("h2spec, strict, plaintext", { skip: tools.skip }, async () => {
  const service = await startHttpService();
  assertAllPassed(await runH2spec(service.port, []));
  await service.close();
});

test("h2spec, strict, over TLS", { skip: tools.skip }, async () => {
  const service = await startHttpService({ key: certificate.key, cert: certificate.cert });
  assertAllPassed(await runH2spec(service.port, ["-t", "-k"]));
  await service.close();
});
