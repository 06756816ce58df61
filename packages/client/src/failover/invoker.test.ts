import assert from "node:assert/strict";
import { test } from "node:test";
import { type EtcdError, EtcdErrors, History, type MethodDefinition } from "@kvorum/proto";
import { isOutcomeUnknown } from "../diagnostics/errors.ts";
import { ScriptedServer, toStatus } from "../testing/scripted-server.ts";
import { Invoker } from "./invoker.ts";

const CASES = [
  [History.erase, true],
  [History.changes, false],
] as const;

for (const [definition, isWrite] of CASES) {
  const method = definition as unknown as MethodDefinition<object, object>;
  for (const status of [EtcdErrors.stopped, EtcdErrors.permissionDenied]) {
    test(`"${status.message}" after the first response of ${method.name} keeps its status, and the outcome is ${isWrite ? "unknown" : "known"}`, async (t) => {
      const server = new ScriptedServer().bidi(method, (stream) => {
        stream.write(method.responseType.create({}));
        stream.emit("error", toStatus(status));
      });
      t.after(() => server.stop());
      const invoker = new Invoker({ endpoints: [(await server.start()).endpoint] });
      t.after(() => invoker.close());
      const responses = invoker.serverStream(method, {});
      assert.equal((await responses.next()).done, false);
      await assert.rejects(responses.next(), (error: EtcdError) => {
        assert.equal(error.is(status), true);
        assert.equal(isOutcomeUnknown(error), isWrite);
        return true;
      });
    });
  }
}
