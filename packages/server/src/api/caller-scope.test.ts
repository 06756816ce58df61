import assert from "node:assert/strict";
import { test } from "node:test";
import type { Call } from "../rpc/service.ts";
import { credentialsOf } from "./caller-scope.ts";

function callWith(metadata: Readonly<Record<string, string>>): Call {
  const call: Partial<Call> = { certificateName: "ann", get: (key) => metadata[key] };
  return call as Call;
}

test("a certificate identifies its client, but not the clients behind a gateway", () => {
  assert.equal(credentialsOf(callWith({})).certificateName, "ann");
  const behind = callWith({ "grpcgateway-accept": "application/json" });
  assert.deepEqual(credentialsOf(behind), { token: undefined, certificateName: undefined });
});
