/** Failover where an endpoint is not one member: a TCP balancer, a name with several addresses, or a proxy. */
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer as createHttp2Server, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { describe, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  Auth,
  Cluster,
  type EtcdError,
  EtcdErrors,
  GrpcCode,
  Health,
  KV,
  ResponseHeader,
  Watch,
  WatchResponse,
} from "@kvorum/proto";
import { type ClientOptions, createClient, passwordToken } from "../client.ts";
import { isOutcomeUnknown } from "../diagnostics/errors.ts";
import { FakeMember } from "../testing/fake-member.ts";
import { ScriptedServer, toStatus } from "../testing/scripted-server.ts";

const never = () => new Promise<never>(() => undefined);

async function startMembers(t: TestContext) {
  const start = async (id: number) => {
    const member = new FakeMember(id, new Set());
    t.after(() => member.server.stop());
    return Object.assign(member, { endpoint: (await member.server.start()).endpoint });
  };
  return Promise.all([start(1), start(2), start(3)]);
}

async function listen(t: TestContext, server: Server, host = "127.0.0.1", at = 0) {
  const sockets: Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket.on("error", () => undefined)));
  const stop = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  t.after(stop);
  await once(server.listen(at, host), "listening");
  const { port } = server.address() as AddressInfo;
  return { endpoint: `${host}:${port}`, port, sockets, stop };
}

/** Gives each connection to the next backend. */
function balancer(...backends: { endpoint: string }[]): Server {
  let count = 0;
  return createServer((socket) => {
    const [host, port] = backends[count++ % backends.length]!.endpoint.split(":");
    const upstream = connect(Number(port), host).on("error", () => socket.destroy());
    socket.on("close", () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
}

function failingProxy(status: number, healthChecksMax = Infinity): Server {
  let healthChecks = 0;
  return createHttp2Server().on("stream", (stream: ServerHttp2Stream, headers) => {
    stream.on("error", () => undefined).resume();
    if (headers[":path"] === Health.check.path && ++healthChecks > healthChecksMax) return;
    stream.respond({ ":status": status });
    stream.end("<html>");
  });
}

function open(t: TestContext, targets: { endpoint: string }[], options?: Partial<ClientOptions>) {
  const endpoints = targets.map(({ endpoint }) => endpoint);
  const client = createClient({
    endpoints,
    balancing: "ordered",
    commandTimeoutMs: 20_000,
    ...options,
  });
  t.after(() => client.close());
  return client;
}

describe("an endpoint without a member", { concurrency: true }, () => {
  test("a grpc-proxy without a backend gets no write, and blocks no read or check", async (t) => {
    const [member] = await startMembers(t);
    const proxy = new ScriptedServer()
      .unary(Cluster.memberList, () => Cluster.memberList.responseType.create({}))
      .unary(KV.range, never)
      .unary(KV.put, never);
    t.after(() => proxy.stop());
    const targets = [await proxy.start(), member];
    const check = (endpoint: string) => (endpoint === proxy.endpoint ? never() : Promise.resolve());
    await Promise.all([
      open(t, targets).kv.put({}),
      open(t, targets).cluster.memberAdd({}),
      open(t, targets).kv.range({}, { timeoutMs: 0 }),
      open(t, targets, { guard: () => check }).kv.range({}),
    ]);
    assert.equal(member.puts, 1);
  });

  for (const status of [404, 500, 502, 503, 504]) {
    test(`HTTP ${status} blocks neither calls nor the vote`, async (t) => {
      const [member] = await startMembers(t);
      const targets = [await listen(t, failingProxy(status)), member];
      await open(t, targets).kv.range({});
      await open(t, targets).kv.put({});
      await open(t, targets).cluster.memberAdd({});
      await open(t, targets, { clusterId: "majority" }).kv.put({});
      assert.equal((await open(t, targets).watch({}).next()).value?.created, true);
      assert.equal(member.puts, 2);
    });
  }

  test("a write to an etcd member whose Raft node has stopped has an unknown outcome", async (t) => {
    const [removed, other] = await startMembers(t);
    removed.lostResponse = { code: GrpcCode.Unknown, message: "raft: stopped" };
    await assert.rejects(open(t, [removed, other]).kv.put({}), isOutcomeUnknown);
    assert.deepEqual([removed.puts, other.puts], [1, 0]);
  });

  for (const code of [GrpcCode.Unavailable, GrpcCode.Unknown]) {
    test(`a learner's refusal is recognized with code ${code}, which the caller still sees`, async (t) => {
      const [learner, voter] = await startMembers(t);
      learner.rejection = { ...EtcdErrors.notSupportedForLearner, code };
      await open(t, [learner, voter]).kv.put({});
      assert.equal(voter.puts, 1);
      await assert.rejects(
        open(t, [learner]).kv.put({}),
        (error: EtcdError) => error.code === code && error.is(EtcdErrors.notSupportedForLearner),
      );
    });
  }
});

describe("a balancer", { concurrency: true }, () => {
  for (const state of ["leaderless", "learner"] as const) {
    test(`a first write leaves a ${state} member, also in a list`, async (t) => {
      const [bad, good] = await startMembers(t);
      bad.state = state;
      await open(t, [await listen(t, balancer(bad, bad, good))]).kv.put({});
      await open(t, [bad, await listen(t, balancer(bad, good))]).kv.put({});
      assert.deepEqual([bad.puts, good.puts], [0, 2]);
    });
  }

  for (const state of ["leaderless", "frozen", "lagging"] as const) {
    test(`a read and an idle watch each leave a ${state} member`, async (t) => {
      const [bad, good] = await startMembers(t);
      const client = open(t, [await listen(t, balancer(bad, good))], { probeIntervalMs: 50 });
      const watcher = client.watch({});
      await watcher.next();
      const next = watcher.next();
      bad.state = state;
      const reader = open(t, [await listen(t, balancer(bad, good))]);
      assert.equal((await reader.kv.range({})).header?.memberId, 2n);
      while (!good.watchStarts.includes(6)) await sleep(10);
      watcher.cancel();
      await next;
    });
  }

  for (const size of [3, 5]) {
    test(`a read succeeds if every request goes to the next of ${size} members, and one is frozen`, async (t) => {
      let count = 0;
      const next = () => {
        const memberId = BigInt(count++ % size);
        const header = ResponseHeader.create({ clusterId: 7n, memberId });
        return memberId === 0n ? never() : Promise.resolve({ header });
      };
      const proxy = new ScriptedServer()
        .unary(Cluster.memberList, async () => Cluster.memberList.responseType.create(await next()))
        .unary(KV.range, async () => KV.range.responseType.create(await next()));
      t.after(() => proxy.stop());
      assert.equal((await open(t, [await proxy.start()]).kv.range({})).header?.clusterId, 7n);
    });
  }

  test("a spare connection to another cluster gets no token", async (t) => {
    const [bad, other, good] = await startMembers(t);
    other.clusterId = 9n;
    const authToken = () => Promise.resolve("secret");
    const client = open(t, [await listen(t, balancer(bad, other, good))], { authToken });
    await client.kv.range({});
    bad.state = "leaderless";
    assert.equal((await client.kv.range({})).header?.memberId, 3n);
    assert.deepEqual([other.hasSeenToken, good.hasSeenToken], [false, true]);
  });

  test("a call that names the endpoint gets the response of the first member", async (t) => {
    const [learner, voter] = await startMembers(t);
    learner.state = "learner";
    const { endpoint } = await listen(t, balancer(learner, voter));
    const put = open(t, [{ endpoint }]).kv.put({}, { endpoint });
    await assert.rejects(put, EtcdErrors.notSupportedForLearner);
  });

  test("the only member keeps its connection and its errors, and few others are opened", async (t) => {
    const [member] = await startMembers(t);
    const front = await listen(t, balancer(member));
    const client = open(t, [front]);
    await client.kv.put({});
    member.state = "leaderless";
    for (let count = 0; count < 50; count++) {
      await assert.rejects(client.kv.put({}, { hasLeader: true }), EtcdErrors.noLeader);
      await client.kv.range({ serializable: true });
    }
    assert.ok(front.sockets.length < 15, `${front.sockets.length} connections`);
    assert.equal(front.sockets[0]?.destroyed, false);
  });
});

// A query that times out counts as blocked, so these do not share the event loop with other tests.
describe("a first write behind a balancer", () => {
  test("leaves a proxy without a backend", async (t) => {
    const [member] = await startMembers(t);
    const proxy = await listen(t, failingProxy(502));
    await open(t, [await listen(t, balancer(proxy, member))]).kv.put({});
    assert.equal(member.puts, 1);
  });

  test("leaves a proxy that refuses two queries and lets the third time out", async (t) => {
    const [member] = await startMembers(t);
    const proxy = await listen(t, failingProxy(502, 2));
    await open(t, [await listen(t, balancer(proxy, member))]).kv.put({});
    assert.equal(member.puts, 1);
  });
});

describe("a member that probes do not reveal", { concurrency: true }, () => {
  function alternateMembers(): () => ResponseHeader {
    let count = 0;
    return () => ResponseHeader.create({ clusterId: 7n, memberId: BigInt(1 + (count++ % 2)) });
  }

  test("a read is hedged behind a proxy that balances requests", async (t) => {
    let reads = 0;
    const header = alternateMembers();
    const proxy = new ScriptedServer()
      .unary(Cluster.memberList, () => Cluster.memberList.responseType.create({ header: header() }))
      .unary(KV.range, () =>
        reads++ === 0 ? never() : KV.range.responseType.create({ header: header() }),
      );
    t.after(() => proxy.stop());
    const client = open(t, [await proxy.start()]);
    for (let i = 0; i < 3; i++) await client.cluster.memberList();
    await client.kv.range({});
    await client.cluster.memberList();
    assert.ok(reads > 1);
  });

  test("a watch is opened again if a proxy gives it to a learner several times", async (t) => {
    let opens = 0;
    const header = alternateMembers();
    const proxy = new ScriptedServer().unary(Cluster.memberList, () =>
      Cluster.memberList.responseType.create({ header: header() }),
    );
    proxy.bidi(Watch.watch, (stream) =>
      stream.once("data", () => {
        if (opens++ < 3) stream.emit("error", toStatus(EtcdErrors.notSupportedForLearner));
        else stream.write(WatchResponse.create({ header: header(), created: true }));
      }),
    );
    t.after(() => proxy.stop());
    const client = open(t, [await proxy.start()]);
    for (let i = 0; i < 3; i++) await client.cluster.memberList();
    assert.equal((await client.watch({}).next()).value?.created, true);
  });

  test("a read leaves a member that stalls although it passes its probes", async (t) => {
    const [bad, good] = await startMembers(t);
    bad.state = "stalled";
    const client = open(t, [await listen(t, balancer(bad, good))], { commandTimeoutMs: 6000 });
    assert.equal((await client.kv.range({})).header?.memberId, 2n);
  });

  test("a login is hedged behind a proxy that balances requests to etcd", async (t) => {
    let logins = 0;
    const header = alternateMembers();
    const proxy = new ScriptedServer()
      .unary(Auth.authenticate, () =>
        logins++ === 0 ? never() : Auth.authenticate.responseType.create({ token: "t" }),
      )
      .unary(KV.range, () => KV.range.responseType.create({ header: header() }));
    proxy.bidi(Watch.watch, (stream) =>
      stream.once("data", () => stream.write(WatchResponse.create({ header: header() }))),
    );
    t.after(() => proxy.stop());
    const client = open(t, [await proxy.start()], {
      authToken: (own) => passwordToken(own, { name: "a", password: "b" }, 0),
    });
    assert.equal((await client.kv.range({})).header?.clusterId, 7n);
  });
});

describe("a name with two addresses", { skip: process.platform !== "linux" }, () => {
  async function setUp(t: TestContext) {
    const [a, b] = await startMembers(t);
    const first = await listen(t, balancer(a));
    await listen(t, balancer(b), "127.0.0.2", first.port);
    const records = ["127.0.0.1", "127.0.0.2"].map((address) => ({ address, family: 4 }));
    t.mock.method(dns.promises, "lookup", () => Promise.resolve(records));
    return { a, b, first, name: { endpoint: `localhost:${first.port}` } };
  }

  test("the second is used if the first has no leader", async (t) => {
    const { a, name } = await setUp(t);
    a.state = "leaderless";
    assert.equal((await open(t, [name]).kv.put({})).header?.memberId, 2n);
  });

  test("`clusterId` finds its cluster at the second", async (t) => {
    const { a, name } = await setUp(t);
    a.clusterId = 9n;
    assert.equal((await open(t, [name], { clusterId: 7n }).kv.range({})).header?.clusterId, 7n);
  });

  test("`clusterId` waits for an address that is down, and follows a restore there", async (t) => {
    const { a, b, first, name } = await setUp(t);
    b.clusterId = 9n;
    const client = open(t, [name], { clusterId: 7n });
    await client.kv.range({});
    first.stop();
    await assert.rejects(client.kv.range({}, { timeoutMs: 400 }));
    a.clusterId = 8n;
    await listen(t, balancer(a), "127.0.0.1", first.port);
    assert.equal((await client.kv.put({})).header?.clusterId, 8n);
    assert.equal(b.puts, 0);
  });
});

test("`clusterId` does not move to the other endpoints when its own is down", async (t) => {
  const [own, ...others] = await startMembers(t);
  for (const other of others) other.clusterId = 9n;
  own.server.stop();
  await assert.rejects(open(t, [own, ...others], { clusterId: 7n }).kv.put({}, { timeoutMs: 400 }));
  assert.deepEqual(
    others.map(({ puts }) => puts),
    [0, 0],
  );
});

test("a cluster that was seen beside the client's own is never chosen during an outage", async (t) => {
  const [own, other] = await startMembers(t);
  other.clusterId = 9n;
  const foreignClusterIds: bigint[] = [];
  const client = open(t, [own, other], {
    balancing: "roundRobin",
    clusterId: 7n,
    probeIntervalMs: 50,
    isRestored: () => true,
    onForeignCluster: (id) => foreignClusterIds.push(id),
  });
  while (foreignClusterIds.length === 0) await client.kv.range({});
  own.server.stop();
  const later = open(t, [own, other], { clusterId: "majority", foreignClusterIds });
  await Promise.all(
    [client, later].map(({ kv }) => assert.rejects(kv.range({}, { timeoutMs: 400 }))),
  );
  assert.deepEqual(foreignClusterIds, [9n]);
});
