import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextIteration } from "node:timers/promises";
import type { Connection } from "../transport/connection.ts";
import { EndpointBackends } from "./endpoint-backends.ts";
import { EndpointProber, type ProberOptions } from "./endpoint-prober.ts";
import { TokenCache } from "./token-cache.ts";

test("one sample reveals a round-robin proxy of which a member does not respond", async () => {
  let requests = 0;
  const unary = (): Promise<object> => {
    const memberId = BigInt(requests++ % 3);
    if (memberId === 0n) return new Promise(() => undefined);
    return Promise.resolve({ header: { clusterId: 1n, memberId }, members: [] });
  };
  const connection = { position: { epoch: "1" }, onChange() {}, unary } as unknown as Connection;
  const backends = new EndpointBackends();
  const options = { tokens: new TokenCache(), onChange() {} } as unknown as ProberOptions;
  const prober = new EndpointProber(connection, backends, false, options);
  prober.sampleMembers();
  prober.sampleMembers();
  await nextIteration();
  assert.deepEqual([backends.balancesRequests, requests], [true, 3]);
});
