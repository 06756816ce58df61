/**
 * A Go program sends invalid requests over plain gRPC. Every response must match etcd's, as recorded in
 * `testdata/bad-requests.jsonl`. To record them again, run:
 *
 *     KVORUM_TEST_SERVER=etcd REWRITE=1 node --conditions=source test/e2e/bad-requests.slow.test.ts
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";

const recordingFile = join(import.meta.dirname, "testdata/bad-requests.jsonl");
const tools = await goTools("badrequests");

interface CallResult {
  readonly group: string;
  readonly name: string;
  readonly code: string;
  readonly text?: string;
  readonly answer?: string;
}

const parse = (lines: string): CallResult[] =>
  lines
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as CallResult);

async function runProbe(program: string, endpoint: string, ...flags: string[]): Promise<string> {
  const probeResult = await runCommand(program, [...flags, "-endpoint", endpoint]);
  assert.equal(probeResult.code, 0, probeResult.stderr);
  return probeResult.stdout;
}

describe("invalid requests", { skip: tools.skip }, async () => {
  if (tools.skip !== false) return;
  const cluster = await Cluster.start({ size: 1 });
  after(() => cluster.dispose());
  const member = cluster.member(0);
  const output = await runProbe(tools.path.badrequests, member.endpoint);
  if (process.env["REWRITE"] !== undefined && cluster.kind === "etcd") {
    writeFileSync(recordingFile, output);
  }
  const results = parse(output);
  const expected = parse(readFileSync(recordingFile, "utf8"));

  for (const group of new Set(expected.map((item) => item.group))) {
    const inGroup = (all: CallResult[]): CallResult[] => all.filter((item) => item.group === group);
    test(`${group}: status codes, messages and responses match etcd's`, () => {
      assert.deepEqual(inGroup(results), inGroup(expected));
    });
  }

  const skipOnEtcd = cluster.kind === "etcd" && "these requests crash etcd";
  test("requests that crash etcd do not crash Kvorum", { skip: skipOnEtcd }, async () => {
    for (const answer of parse(
      await runProbe(tools.path.badrequests, member.endpoint, "-deadly"),
    )) {
      assert.notEqual(answer.code, "Unavailable");
      assert.doesNotMatch(answer.answer ?? "", /CHANGED/);
    }
  });

  test("the server still accepts writes afterwards", async () => {
    await cluster.clientOf(member).put("after").value("all that");
  });
});
