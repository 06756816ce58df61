import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AlarmResponse,
  Cluster,
  DowngradeRequest_DowngradeAction,
  EtcdError,
  EtcdErrors,
  Health,
  KV,
  Lease,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  Maintenance,
  Member,
  PutRequest,
  PutResponse,
  RangeResponse,
  RequestOp,
  ResponseHeader,
  StatusResponse,
  TxnResponse,
  Watch,
} from "@kvorum/proto";
import { InvariantError } from "../base/lib/assert.ts";
import { Reply } from "../base/lib/reply.ts";
import type { Credentials } from "../member/interfaces.ts";
import { type ApiClient, type ServeOptions, serveApi } from "./testing/api-client.ts";
import {
  CLUSTER_ID,
  MEMBER_ID,
  createScriptedMember,
  type ScriptedMember,
} from "./testing/scripted-member.ts";

async function withApi(
  script: Partial<ScriptedMember>,
  body: (api: ApiClient, member: ScriptedMember) => Promise<void>,
  options: ServeOptions = {},
): Promise<void> {
  const member = createScriptedMember(script);
  const api = await serveApi(member, options);
  try {
    await body(api, member);
  } finally {
    await api.close();
  }
}

const key = Buffer.from("k");
const header = (revision: number): ResponseHeader => ({
  clusterId: CLUSTER_ID,
  memberId: MEMBER_ID,
  revision,
  raftTerm: 7,
});

test("a response header keeps its revision and gets the cluster ID, member ID and term", () =>
  withApi(
    {
      put: () =>
        Promise.resolve(PutResponse.create({ header: ResponseHeader.create({ revision: 9 }) })),
      range: () => RangeResponse.create(),
      alarm: () => Promise.resolve(AlarmResponse.create()),
      status: () => StatusResponse.create({ header: ResponseHeader.create({ revision: 3 }) }),
    },
    async (api) => {
      assert.deepEqual((await api.call(KV.put, { key })).header, header(9));
      assert.deepEqual((await api.call(KV.range, { key })).header, header(42));
      assert.deepEqual((await api.call(Maintenance.alarm, {})).header, header(42));
      assert.deepEqual((await api.call(Maintenance.status, {})).header, header(3));
    },
  ));

test("Cluster service response headers have no revision", () => {
  const one = Member.create({ ID: 5n, peerURLs: ["http://a:1"] });
  return withApi(
    {
      memberList: (linearizable) => Promise.resolve(linearizable ? [one] : []),
      memberAdd: (peerURLs, isLearner) => {
        const member = Member.create({ ID: 6n, peerURLs, isLearner });
        return Promise.resolve({ member, members: [one, member] });
      },
      memberRemove: () => Promise.resolve([]),
      memberUpdate: (ID, peerURLs) => Promise.resolve([Member.create({ ID, peerURLs })]),
      memberPromote: () => Promise.resolve([one]),
    },
    async (api) => {
      const list = await api.call(Cluster.memberList, { linearizable: true });
      assert.deepEqual(list.header, header(0));
      assert.equal(list.members[0]?.ID, 5n);
      const urls = ["http://b:2", "http://a:1"];
      const added = await api.call(Cluster.memberAdd, { peerURLs: urls, isLearner: true });
      assert.deepEqual(added.member?.peerURLs, ["http://a:1", "http://b:2"]);
      assert.equal(added.member.isLearner, true);
      assert.equal(added.members.length, 2);
      assert.deepEqual((await api.call(Cluster.memberRemove, { ID: 5n })).header, header(0));
      const peerURLs = ["http://b:2", " http://a:1"];
      const updated = await api.call(Cluster.memberUpdate, { ID: 5n, peerURLs });
      assert.deepEqual(
        updated.members.map((member) => member.peerURLs),
        [urls],
      );
      assert.equal((await api.call(Cluster.memberPromote, { ID: 5n })).members.length, 1);
    },
  );
});

test("MemberAdd and MemberUpdate reject invalid peer URLs", () =>
  withApi({}, async (api) => {
    for (const peerURLs of [
      [],
      [""],
      ["a:1"],
      ["http://a"],
      ["http://a:1", "ftp://b:1"],
      ["http://a:1/x"],
    ]) {
      const { code, text } = await api.failure(Cluster.memberAdd, { peerURLs });
      assert.deepEqual([code, text], [3, "etcdserver: given member URLs are invalid"]);
      assert.deepEqual(await api.failure(Cluster.memberUpdate, { ID: 5n, peerURLs }), {
        code,
        text,
      });
    }
  }));

test("Defragment and MoveLeader responses have no header", () =>
  withApi(
    { defragment: () => Promise.resolve(), moveLeader: () => Promise.resolve() },
    async (api) => {
      assert.equal((await api.call(Maintenance.defragment, {})).header, undefined);
      assert.equal((await api.call(Maintenance.moveLeader, { targetID: 1n })).header, undefined);
    },
  ));

test("only the leader can transfer leadership", () =>
  withApi({ leaderId: 1n }, async (api) => {
    const failure = await api.failure(Maintenance.moveLeader, { targetID: 1n });
    assert.deepEqual(failure, { code: 9, text: "etcdserver: not leader" });
  }));

test("member errors keep their code and message, whether thrown or rejected", () =>
  withApi(
    {
      range: () => {
        throw EtcdError.from(EtcdErrors.emptyKey);
      },
      put: () => Promise.reject(EtcdError.from(EtcdErrors.tooManyRequests)),
      deleteRange: () => Promise.reject(new Error("out of cheese")),
    },
    async (api) => {
      assert.deepEqual(await api.failure(KV.range, {}), {
        code: 3,
        text: "etcdserver: key is not provided",
      });
      assert.deepEqual(await api.failure(KV.put, { key }), {
        code: 2,
        text: "etcdserver: too many requests",
      });
      assert.equal(api.lines.length, 0);
      assert.deepEqual(await api.failure(KV.deleteRange, { key }), {
        code: 2,
        text: "out of cheese",
      });
      assert.equal(api.lines[0]?.level, "warn");
      assert.match(String(api.lines[0]?.fields?.["stacktrace"]), /api\.test/);
    },
  ));

test("an invariant violation is reported", () =>
  withApi(
    {
      put: () => Promise.reject(new InvariantError("1 is not 2")),
    },
    async (api) => {
      await api.failure(KV.put, { key });
      assert.equal(api.violations[0]?.message, "1 is not 2");
    },
  ));

test("a request that requires a leader is rejected while there is no leader", () =>
  withApi({ leaderId: 0n, range: () => RangeResponse.create() }, async (api) => {
    const noLeader = { code: 14, text: "etcdserver: no leader" };
    assert.deepEqual(await api.failure(KV.range, { key }, { hasleader: "true" }), noLeader);
    assert.deepEqual(await api.stream(Watch.watch, { hasleader: "true" }).ended, noLeader);
    assert.equal((await api.call(KV.range, { key }, { hasleader: "false" })).count, 0);
  }));

test("a learner serves status and serializable ranges only", () =>
  withApi(
    { isLearner: true, range: () => RangeResponse.create(), status: () => StatusResponse.create() },
    async (api) => {
      const rejected = { code: 9, text: "etcdserver: rpc not supported for learner" };
      assert.deepEqual(await api.failure(KV.range, { key }), rejected);
      assert.deepEqual(await api.failure(KV.put, { key }), rejected);
      assert.deepEqual(await api.failure(Cluster.memberList, {}), rejected);
      assert.deepEqual(await api.stream(Watch.watch).ended, rejected);
      await api.call(KV.range, { key, serializable: true });
      await api.call(Maintenance.status, {});
    },
  ));

test("slow unary requests are logged", () =>
  withApi(
    { range: () => RangeResponse.create({ count: 2 }) },
    async (api) => {
      const response = await api.call(KV.range, { key });
      const [line] = api.lines;
      assert.equal(line?.msg, "request stats");
      const { fields = {} } = line;
      assert.match(String(fields["start time"]), /^\d{4}-\d\d-\d\dT[\d:]{8}\.\d{6}Z$/);
      assert.match(String(fields["time spent"]), /^[\d.]+(µs|ms|s)$/);
      assert.match(String(fields["remote"]), /^127\.0\.0\.1:\d+$/);
      assert.deepEqual(Object.entries(fields).slice(3), [
        ["response type", "/etcdserverpb.KV/Range"],
        ["request count", 0],
        ["request size", 3],
        ["response count", 2],
        ["response size", RangeResponse.encode(response).length],
        ["request content", 'key:"k"'],
        ["response code", 0],
      ]);
    },
    { slowRequestMs: -1 },
  ));

test("the request log counts only the executed operations of a transaction", () => {
  let succeeded: boolean | undefined = true;
  const txn = (): Promise<TxnResponse> =>
    succeeded === undefined
      ? Promise.reject(EtcdError.from(EtcdErrors.leaseNotFound))
      : Promise.resolve(TxnResponse.create({ succeeded }));
  const put = RequestOp.create({ requestPut: PutRequest.create({ key }) });
  return withApi(
    { txn },
    async (api) => {
      const request = { success: [put, put], failure: [put] };
      await api.call(KV.txn, request);
      succeeded = false;
      await api.call(KV.txn, request);
      succeeded = undefined;
      await api.failure(KV.txn, request);
      assert.deepEqual(
        api.lines.map(({ fields }) => [fields?.["request count"], fields?.["request size"]]),
        [
          [2, 10],
          [1, 5],
          [0, 0],
        ],
      );
    },
    { slowRequestMs: -1 },
  );
});

test("a streamed range carries its header, with the read revision, in the last message", () =>
  withApi(
    {
      rangeStream: async function* () {
        yield await Promise.resolve(RangeResponse.create());
        yield RangeResponse.create({ count: 2, header: ResponseHeader.create({ revision: 17 }) });
      },
    },
    async (api) => {
      const chunks = await api.collect(KV.rangeStream, { key });
      assert.deepEqual(
        chunks.map((chunk) => chunk.rangeResponse?.header),
        [undefined, header(17)],
      );
    },
  ));

test("a stream's keep-alives do not wait for one another", () => {
  const pending = Promise.withResolvers<number>();
  const last = Promise.withResolvers<void>();
  const leaseRenew = (id: bigint): Promise<number> => {
    if (id === 2000n) last.resolve();
    return pending.promise;
  };
  return withApi({ leaseRenew }, async (api) => {
    const stream = api.stream(Lease.leaseKeepAlive);
    for (let ID = 1n; ID <= 2000n; ID++) stream.send(LeaseKeepAliveRequest.create({ ID }));
    await last.promise;
    pending.resolve(1);
    for (let ID = 1n; ID <= 2000n; ID++) assert.equal((await stream.next()).ID, ID);
    stream.duplex.end();
    await stream.ended;
  });
});

test("keep-alives run concurrently, respond in order, and return TTL 0 for an unknown lease", () => {
  const first = new Reply<number>();
  const requested: bigint[] = [];
  const last = Promise.withResolvers<void>();
  return withApi(
    {
      leaseRenew: (id) => {
        requested.push(id);
        if (id === 1n) return first;
        if (id === 3n) last.resolve();
        return id === 404n
          ? Promise.reject(EtcdError.from(EtcdErrors.leaseNotFound))
          : Promise.resolve(Number(id));
      },
    },
    async (api) => {
      const stream = api.stream(Lease.leaseKeepAlive);
      for (const ID of [1n, 404n, 3n]) stream.send(LeaseKeepAliveRequest.create({ ID }));
      await last.promise;
      assert.deepEqual(requested, [1n, 404n, 3n]);
      first.resolve(1);
      const responses = [await stream.next(), await stream.next(), await stream.next()];
      assert.deepEqual(
        responses.map(({ ID, TTL }) => [ID, TTL]),
        [
          [1n, 1],
          [404n, 0],
          [3n, 3],
        ],
      );
      assert.deepEqual(responses[0]?.header, header(42));
      stream.duplex.end();
      assert.equal((await stream.ended).code, 0);
    },
  );
});

test("a keep-alive error other than lease-not-found closes the stream", () =>
  withApi({ leaseRenew: () => Promise.reject(EtcdError.from(EtcdErrors.timeout)) }, async (api) => {
    const stream = api.stream(Lease.leaseKeepAlive);
    stream.send(LeaseKeepAliveRequest.create({ ID: 1n }));
    assert.deepEqual(await stream.ended, { code: 14, text: "etcdserver: request timed out" });
  }));

test("an unknown lease returns TTL -1 instead of an error", () =>
  withApi(
    {
      leaseTimeToLive: () => Promise.reject(EtcdError.from(EtcdErrors.leaseNotFound)),
      leaseGrant: () => Promise.resolve(LeaseGrantResponse.create({ ID: 5n, TTL: 2 })),
    },
    async (api) => {
      const response = await api.call(Lease.leaseTimeToLive, { ID: 9n });
      assert.deepEqual([response.ID, response.TTL, response.grantedTTL], [9n, -1, 0]);
      assert.deepEqual(response.header, header(42));
      assert.equal((await api.call(Lease.leaseGrant, { TTL: 1 })).TTL, 2);
    },
  ));

for (const bodyBytes of [0, 1, 128 * 1024, 128 * 1024 + 1, 400_000]) {
  test(`a snapshot of ${bodyBytes} bytes is sent as 128 KiB blobs followed by a digest`, () => {
    const file = Buffer.alloc(bodyBytes + 32, 1).fill(2, bodyBytes);
    let isReleased = false;
    return withApi(
      {
        snapshot: () =>
          Promise.resolve({
            totalBytes: file.length,
            version: "3.7.0",
            omitted: "",
            chunks: (async function* () {
              try {
                for (let offset = 0; offset < file.length; offset += 7001) {
                  yield await Promise.resolve(Buffer.from(file.subarray(offset, offset + 7001)));
                }
              } finally {
                isReleased = true;
              }
            })(),
            // The memory of a released chunk is reused.
            release: (chunk) => void chunk.fill(0),
          }),
      },
      async (api) => {
        const messages = await api.collect(Maintenance.snapshot, {});
        assert.deepEqual(Buffer.concat(messages.map((message) => message.blob)), file);
        const digest = messages.pop();
        assert.deepEqual(digest?.blob, Buffer.alloc(32, 2));
        assert.equal(digest.remainingBytes, 0);
        let remaining = bodyBytes;
        for (const { blob, remainingBytes, version, header: none } of messages) {
          assert.equal(blob.length, Math.min(remaining, 128 * 1024));
          remaining -= blob.length;
          assert.equal(remainingBytes, remaining);
          assert.equal(version, "3.7.0");
          assert.equal(none, undefined);
        }
        assert.equal(remaining, 0);
        assert.equal(isReleased, true);
      },
      { sinkBytesMax: 40_000 },
    );
  });
}

test("an unread snapshot stream blocks, and is released when the client disconnects", async () => {
  let sent = 0;
  let release: () => void = () => undefined;
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  await withApi(
    {
      snapshot: () =>
        Promise.resolve({
          totalBytes: 64 * 1024 * 1024 + 32,
          version: "3.7.0",
          omitted: "",
          chunks: (async function* () {
            try {
              for (; sent < 1024; sent++) yield await Promise.resolve(Buffer.alloc(64 * 1024));
            } finally {
              release();
            }
          })(),
          release: () => undefined,
        }),
    },
    async (api) => {
      const stream = api.stream({ ...Maintenance.snapshot, requestStream: true });
      stream.send({});
      stream.duplex.end();
      await stream.next();
      stream.duplex.pause();
      stream.duplex.cancel();
      await released;
      assert.ok(sent < 1024, `${sent} chunks were read`);
    },
    { sinkBytesMax: 128 * 1024 },
  );
});

test("a downgrade is validated and then rejected, but CANCEL always succeeds", () =>
  withApi({}, async (api) => {
    const { VALIDATE, ENABLE, CANCEL } = DowngradeRequest_DowngradeAction;
    const table: [number, string, number, string][] = [
      [VALIDATE, "x", 3, "etcdserver: wrong downgrade target version format"],
      [VALIDATE, "v3.6.0", 3, "etcdserver: wrong downgrade target version format"],
      [VALIDATE, "3.6-rc.1", 3, "etcdserver: wrong downgrade target version format"],
      [
        VALIDATE,
        "3.6.0-rc.1+x",
        12,
        "kvorum needs no downgrade: restart each member with the previous release",
      ],
      [VALIDATE, "3.5.0", 3, "etcdserver: invalid downgrade target version"],
      [ENABLE, "3.7.0", 3, "etcdserver: invalid downgrade target version"],
      [
        ENABLE,
        "3.6",
        12,
        "kvorum needs no downgrade: restart each member with the previous release",
      ],
      [9, "3.6.0", 2, "etcdserver: unknown method"],
    ];
    for (const [action, version, code, text] of table) {
      assert.deepEqual(await api.failure(Maintenance.downgrade, { action, version }), {
        code,
        text,
      });
    }
    const canceled = await api.call(Maintenance.downgrade, { action: CANCEL });
    assert.equal(canceled.version, "3.7");
    assert.deepEqual(canceled.header, header(42));
  }));

test("a call runs with the verified credentials from its metadata", async () => {
  const requested: (Credentials | string)[] = [];
  const as = (credentials: Credentials): ScriptedMember => {
    requested.push(credentials);
    return createScriptedMember({
      verifyCredentials: async () => void requested.push("recognized"),
      memberList: async () => [],
    });
  };
  await withApi({ isAuthEnabled: true, withCredentials: as }, async (api) => {
    for (const metadata of [
      { token: "a" },
      { authorization: "Bearer b" },
      { authorization: "c" },
      {},
    ]) {
      await api.call(Cluster.memberList, {}, metadata);
    }
  });
  const names = ["a", "b", "c", undefined];
  const expected = names.flatMap((token) => [
    { token, certificateName: undefined, meter: undefined },
    "recognized",
  ]);
  assert.deepEqual(requested, expected);
});

test("a stalled disk fails the health service and the alarm list, and a missing leader does not", async () => {
  const script = (kind: "diskStalled" | "noLeader"): Partial<ScriptedMember> => ({
    checkHealth: async () => [{ kind, message: "" }],
    alarm: async () => ({ header: undefined, alarms: [] }),
  });
  await withApi(script("diskStalled"), async (api) => {
    assert.equal((await api.call(Health.check, {})).status, 2);
    assert.equal((await api.failure(Maintenance.alarm, {})).text, EtcdErrors.timeout.message);
  });
  await withApi(script("noLeader"), async (api) => {
    assert.equal((await api.call(Health.check, {})).status, 1);
    assert.deepEqual((await api.call(Maintenance.alarm, {})).alarms, []);
  });
});

test("the health service reports overall server health", () =>
  withApi({}, async (api) => {
    assert.equal((await api.call(Health.check, {})).status, 1);
    assert.deepEqual(await api.failure(Health.check, { service: "x" }), {
      code: 5,
      text: "unknown service",
    });
  }));
