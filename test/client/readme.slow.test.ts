/** Runs the examples in the library's README unmodified. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { readExamples, runExample } from "../harness/code-examples.ts";

const examples = readExamples("packages/client/README.md").filter(({ isRun }) => isRun);

const OUTPUTS: Readonly<Record<string, string>> = {
  "Keys and values": "wash\n2 [ 'jobs/1', 'jobs/2' ]\nyes undefined\n",
  Transactions: "mine\n1\n",
  Watches: "seen/1 a\n",
  "Live cache": "red\nsettings/color red -> blue\n",
  History:
    "past/1 by 127.0.0.1\npast/1 by 127.0.0.1\n1 keys; the history reaches back to revision 0\n",
  "Sessions, locks, elections": "host-a\n",
  "Queues, barriers, read-write locks": "Dear Ada\nDear Bob\n",
  "Leader election, groups, semaphores":
    "leads\nno longer leads\n[ 'host-a 10.0.0.1:8080', 'worker-0000000001 ' ] 2 0\n",
  "Loss, fencing and cleanup": "true\n",
  Namespaces: "1\n",
  "Users and roles": "[ 'web' ] false\n",
  "Password login": "",
  "Types and other RPCs": "true false other\n",
  Diagnostics: "",
};

/** Registers OpenTelemetry's SDK, and prints each span with the name of its parent. */
const TRACING_SDK = `
  import * as api from "@opentelemetry/api";
  import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
  import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
  const exporter = new InMemorySpanExporter();
  api.context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  api.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
  process.on("exit", () => {
    const all = exporter.getFinishedSpans();
    for (const { name, parentSpanContext, status, attributes } of all) {
      const parent = all.find((each) => each.spanContext().spanId === parentSpanContext?.spanId);
      console.log([name, parent?.name, attributes["kvorum.outcome"], status.message].join());
    }
  });`;

describe("README examples", () => {
  let cluster: Cluster;
  before(async () => {
    cluster = await Cluster.start({ size: 1 });
  });
  after(() => cluster.dispose());

  test("every example has an expected output", () => {
    assert.deepEqual(
      examples.map(({ title }) => title),
      Object.keys(OUTPUTS),
    );
  });

  test("the tracing example gives OpenTelemetry's SDK a child span for each call", async () => {
    const { code } = examples.find(({ title }) => title === "Diagnostics")!;
    const program = `${TRACING_SDK}${code}await client.kv.put({}).catch(() => {});`;
    const { stdout, stderr } = await runExample(
      program.replace("127.0.0.1:2379", cluster.member(0).endpoint),
    );
    assert.deepEqual(
      stdout.trim().split("\n"),
      [
        "etcdserverpb.KV/Put,checkout,ok,",
        "checkout,,,",
        "etcdserverpb.KV/Put,,failed,etcdserver: key is not provided",
      ],
      stderr,
    );
  });

  for (const { title, code } of examples) {
    test(title, async () => {
      const input = code.replaceAll("127.0.0.1:2379", cluster.member(0).endpoint);
      const result = await runExample(input);
      assert.deepEqual(
        [result.code, result.stdout, result.stderr],
        [0, OUTPUTS[title], ""],
        result.stderr,
      );
    });
  }
});
