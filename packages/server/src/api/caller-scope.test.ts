import assert from "node:assert/strict";
import { test } from "node:test";
import type { Call } from "../rpc/service.ts";
import { getCredentials } from "./caller-scope.ts";

function createCall(metadata: Readonly<Record<string, string>>): Call {
  const call: Partial<Call> = { certificateName: "ann", get: (key) => metadata[key] };
  return call as Call;
}

test("a certificate identifies its client, but not the clients behind a gateway", () => {
  assert.equal(getCredentials(createCall({})).certificateName, "ann");
  const viaGateway = createCall({ "grpcgateway-accept": "application/json" });
  assert.deepEqual(getCredentials(viaGateway), {
    token: undefined,
    certificateName: undefined,
    meter: undefined,
  });
});
