import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { Retries } from "./retries.ts";

test("rejections are retried and counted, and fail a run only if they are frequent", async () => {
  const retries = new Retries();
  const errors = [EtcdErrors.tooManyRequests, EtcdErrors.noLeader];
  const request = (): Promise<string> => {
    const status = errors.shift();
    return status ? Promise.reject(EtcdError.from(status)) : Promise.resolve("done");
  };
  assert.equal(await retries.run(request), "done");
  assert.throws(() => retries.assertFewRejections(), /1 retries after "too many requests" in 1 /);
  for (let i = 0; i < 99; i++) await retries.run(request);
  retries.assertFewRejections();
});
