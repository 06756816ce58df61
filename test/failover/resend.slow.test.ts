/** Tests each rule for resending a write, with proxies in front of one member. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, test, type TestContext } from "node:test";
import { isOutcomeUnknown, type WriteOptions } from "@kvorum/client";
import {
  Auth,
  type EtcdError,
  EtcdErrors,
  GrpcCode,
  WRITE_APPLIED,
  WRITE_HAD_NO_EFFECT,
  WRITE_ID_EXPIRED,
  WRITE_ID_METADATA,
} from "@kvorum/proto";
import { connect, startCluster, text } from "../client/connect.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type Decide, failNext, startFaultProxy } from "./fault-proxy.ts";

const start = () => startCluster({ after }, { size: 1 });
const [cluster, foreign] = await Promise.all([start(), start()]);
const direct = connect({ after }, cluster);

/** Starts one proxy for each rule, and a client that tries them in order. */
async function setUp(t: TestContext, ...rules: (Decide | undefined)[]) {
  const proxies = await Promise.all(
    rules.map((rule) => startFaultProxy(t, cluster.member(0).clientUrl, rule)),
  );
  const endpoints = proxies.map(({ endpoint }) => endpoint);
  const client = connect(t, cluster, { endpoints, balancing: "ordered", commandTimeoutMs: 0 });
  const key = randomUUID();
  const onOutcomeUnknown = t.mock.fn();
  return {
    client,
    proxies,
    key,
    put: async (options?: WriteOptions) => {
      // On a busy host, the first endpoint could otherwise lose its head start.
      if (rules.length > 1) await client.watch({ key, endpoint: endpoints[0] }).next();
      return client.kv.put({ key }, { ...options, onOutcomeUnknown });
    },
    /** The distinct write IDs of the puts, in order. */
    ids: (index = 0) => [
      ...new Set(
        proxies[index]!.calls.filter(({ method }) => method === "Put").map(({ id }) => id),
      ),
    ],
    expect: async (version: number, reports = 0) =>
      assert.deepEqual(
        [(await direct.kv.get(key))?.version ?? 0, onOutcomeUnknown.mock.callCount()],
        [version, reports],
      ),
  };
}

/** The status is that of the lost connection, whatever has ended the resends. */
const isLost = (error: EtcdError): boolean =>
  isOutcomeUnknown(error) &&
  /Connection dropped|Call cancelled|RST_STREAM|ECONNRESET/.test(error.message);

describe("with proof", { concurrency: 4 }, () => {
  for (const fault of ["lose response", "hold response"] as const) {
    test(`a put is applied once after "${fault}"`, async (t) => {
      const { put, expect, ids } = await setUp(
        t,
        failNext("Put", fault, EtcdErrors.tooManyRequests),
      );
      await put();
      await expect(1);
      assert.match(ids().join(), /^\w+\.\w+\.[\w-]{16}$/);
    });
  }

  test("a resend is not affected by a change of the caller's buffer", async (t) => {
    const value = Buffer.alloc(10_000, "a");
    const { client, key, expect } = await setUp(t, failNext("Put", "lose response"));
    const put = client.kv.put({ key, value });
    const timer = setInterval(() => value.write(randomUUID()), 1);
    await put.finally(() => clearInterval(timer));
    await expect(1);
    assert.match(text((await direct.kv.get(key))?.value), /^a+$/);
  });

  test("concurrent puts keep their order through the first query and an expired position", async (t) => {
    const expiries = Array.from({ length: 20 }, () => WRITE_ID_EXPIRED);
    const { client, key } = await setUp(t, failNext("Put", ...expiries));
    const responses = await Promise.all(expiries.map(() => client.kv.put({ key })));
    const revisions = responses.map(({ header }) => header!.revision);
    assert.deepEqual(
      revisions,
      revisions.toSorted((a, b) => a - b),
    );
  });

  test("the error of a write names its object, but no password", async (t) => {
    const faults = ["lose request", EtcdErrors.permissionDenied] as const;
    const { client } = await setUp(t, failNext("UserAdd", ...faults));
    await assert.rejects(client.call(Auth.userAdd, { name: "u", password: "secret" }), {
      target: { name: "u" },
      hasEpochChanged: false,
    });
  });

  test("a resend gets the original result, and a recorded error is definite", async (t) => {
    const { client, key } = await setUp(
      t,
      failNext("RoleAdd", "lose response", undefined, "lose response"),
    );
    await client.call(Auth.roleAdd, { name: key });
    await assert.rejects(
      client.call(Auth.roleAdd, { name: key }),
      (error: EtcdError) => /already exists/.test(error.message) && !isOutcomeUnknown(error),
    );
  });

  test("the revocation of a missing lease is not taken for its own effect", async (t) => {
    const { client } = await setUp(t, failNext("LeaseRevoke", "lose response"));
    await assert.rejects(client.lease.revoke(1n), EtcdErrors.leaseNotFound);
  });

  for (const status of [WRITE_HAD_NO_EFFECT, EtcdErrors.authOldRevision]) {
    test(`a recorded "${status.message}" leads to a new ID`, async (t) => {
      const { put, expect, ids } = await setUp(
        t,
        failNext("Put", "lose request", { ...status, isRecorded: true }),
      );
      await put();
      await expect(1);
      assert.equal(ids().length, 2);
    });
  }

  test("a write whose response cannot be read is not reported as rejected", async (t) => {
    const status = { code: GrpcCode.Unknown, message: WRITE_APPLIED, isRecorded: true };
    const { put } = await setUp(t, failNext("Put", "lose response", status));
    await assert.rejects(put(), { message: WRITE_APPLIED, isOutcomeUnknown: true });
  });

  test("a repeatable write whose response cannot be read is repeated once", async (t) => {
    const status = { code: GrpcCode.Unknown, message: WRITE_APPLIED, isRecorded: true };
    const { put, expect } = await setUp(t, failNext("Put", "lose response", status));
    await put({ retry: "repeatable" });
    await expect(2, 1);
  });

  for (const status of [WRITE_ID_EXPIRED, EtcdErrors.permissionDenied]) {
    test(`"${status.message}" leaves a lost response unknown`, async (t) => {
      const { put, expect } = await setUp(t, failNext("Put", "lose response", status));
      await assert.rejects(put(), isLost);
      await expect(1, 1);
    });

    test(`"${status.message}" for a hedge does not fail a slow write`, async (t) => {
      let puts = 0;
      const { put, expect } = await setUp(t, async (method) => {
        if (method !== "Put") return undefined;
        if (++puts > 1) return status;
        await waitFor(() => puts > 1, "the hedge");
        return undefined;
      });
      await put();
      await expect(1);
    });
  }

  for (const [status, expected] of [
    [WRITE_ID_EXPIRED, [true, true, true, false]],
    [EtcdErrors.clusterIdMismatch, [true, false]],
  ] as const) {
    test(`"${status.message}" for every ID leads to a write without one`, async (t) => {
      const { put, expect, ids } = await setUp(t, (_, headers) =>
        headers[WRITE_ID_METADATA] === "?"
          ? undefined
          : headers[WRITE_ID_METADATA]
            ? status
            : undefined,
      );
      await put();
      await expect(1);
      assert.deepEqual(ids().map(Boolean), expected);
    });
  }

  test("a resend skips an endpoint that drops the metadata", async (t) => {
    const lose: Decide = (method) => (method === "Put" ? "lose response" : undefined);
    const { put, expect, ids, proxies } = await setUp(t, lose, undefined, undefined);
    proxies[1]!.dropsMetadata = true;
    await put();
    await expect(1);
    assert.deepEqual([ids(1), ids(2)], [[], ids(0)]);
  });

  for (const change of [{ dropsMetadata: true }, { target: foreign.member(0).clientUrl }]) {
    test(`no resend follows a change of the proxy's ${Object.keys(change)[0]}`, async (t) => {
      const { put, expect, proxies } = await setUp(t, (method) => {
        if (method !== "Put") return undefined;
        Object.assign(proxies[0]!, change);
        return "lose request";
      });
      const failed = put();
      await assert.rejects(failed, isLost);
      await assert.rejects(failed, { hasEpochChanged: true });
      await expect(0, 1);
      assert.equal(proxies[0]!.calls.filter(({ method }) => method === "Put").length, 1);
    });
  }

  test("the position of another cluster gets no write into it", async (t) => {
    const { clusterId } = await direct.cluster.readClusterId();
    const endpoints = [foreign.endpoints, cluster.endpoints];
    await connect(t, cluster, { endpoints, clusterId, balancing: "ordered" }).kv.put({
      key: "own",
    });
    assert.equal(await connect(t, foreign).kv.get("own"), undefined);
  });
});

describe("without proof", { concurrency: 4 }, () => {
  test("only a repeatable write is sent again", async (t) => {
    const { put, expect, proxies } = await setUp(
      t,
      failNext("Put", "lose response", "lose response"),
    );
    proxies[0]!.dropsMetadata = true;
    await assert.rejects(put(), isLost);
    await expect(1, 1);
    await put({ retry: "repeatable" });
    await expect(3, 2);
  });

  for (const fault of ["hold request", "bad gateway", EtcdErrors.permissionDenied] as const) {
    test(`a put follows health checks that end in ${JSON.stringify(fault)}`, async (t) => {
      const { put, expect, ids } = await setUp(t, (method) =>
        method === "Put" ? undefined : fault,
      );
      await put();
      await expect(1);
      assert.deepEqual(ids(), ["?"]);
    });
  }

  for (const fault of ["hold request", "bad gateway"] as const) {
    test(`a put avoids an endpoint whose calls end in "${fault}"`, async (t) => {
      const { client, key, expect, ids } = await setUp(t, () => fault, undefined);
      await client.kv.put({ key });
      await expect(1);
      assert.deepEqual(ids(), []);
    });
  }
});

test("the only endpoint gets a login or a read again, unless it lacks a quorum", async (t) => {
  const { client } = await setUp(t, failNext("Authenticate", "lose response", "bad gateway"));
  await assert.rejects(client.call(Auth.authenticate, {}), EtcdErrors.authNotEnabled);
  const other = await setUp(t, failNext("RoleList", "lose response", EtcdErrors.timeout));
  await assert.rejects(other.client.call(Auth.roleList, {}), EtcdErrors.timeout);
});

test("reads need no health check, nor does a write that follows them", async (t) => {
  const { client, put, proxies, ids } = await setUp(t, undefined);
  await client.kv.get("k");
  await client.kv.txn({});
  await put();
  assert.deepEqual(proxies[0]!.calls.slice(0, 3), [
    { method: "Range", id: "?" },
    { method: "Txn", id: undefined },
    { method: "Put", id: ids()[0] },
  ]);
  assert.match(ids().join(), /\./);
});
