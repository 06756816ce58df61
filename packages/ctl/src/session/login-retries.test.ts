import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import { createClientWithRetries } from "./authenticated-client.ts";

test("a login is repeated after etcd 3.4's timeout, but not after a rejection", async () => {
  const errors = [
    new EtcdError(GrpcCode.Unknown, "context deadline exceeded"),
    EtcdError.from(EtcdErrors.authFailed),
  ];
  let logins = 0;
  const options = {
    endpoints: ["127.0.0.1:1"],
    authToken: () => Promise.reject(errors[logins++]!),
  };
  await assert.rejects(
    createClientWithRetries(options, { timeoutMs: 1000 }),
    /authentication failed/,
  );
  assert.equal(logins, 2);
});
