import assert from "node:assert/strict";
import { test } from "node:test";
import { Auth, EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import { requestAuthStatus } from "./deep-observations.ts";

test("without AuthStatus, a rejected login shows whether auth is enabled, and a timeout shows nothing", async () => {
  const unimplemented = { code: GrpcCode.Unimplemented, message: "unknown method AuthStatus" };
  const ask = (rejection: Parameters<EtcdError["is"]>[0]): Promise<boolean> => {
    const call = (method: unknown): Promise<never> =>
      Promise.reject(EtcdError.from(method === Auth.authStatus ? unimplemented : rejection));
    return requestAuthStatus({ call }, {});
  };
  assert.equal(await ask(EtcdErrors.authFailed), true);
  assert.equal(await ask(EtcdErrors.authNotEnabled), false);
  await assert.rejects(ask(EtcdErrors.timeout), /timed out/);
});
