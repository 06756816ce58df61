/** Tests the client against servers with injected faults. */
import assert from "node:assert/strict";
import { type AddressInfo, createServer } from "node:net";
import { describe, test, type TestContext } from "node:test";
import type { ServerDuplexStream } from "@grpc/grpc-js";
import {
  type EtcdError,
  EtcdErrors,
  type EtcdStatus,
  Event,
  GrpcCode,
  KeyValue,
} from "@kvorum/proto";
import * as rpc from "@kvorum/proto";
import { type Client, type ClientOptions, createClient, passwordToken } from "./client.ts";
import { UnreachableError } from "./diagnostics/errors.ts";
import { WatchCompactedError } from "./rpc/watcher.ts";
import { ScriptedServer, toStatus } from "./testing/scripted-server.ts";
import type { ClientLog } from "./transport/options.ts";

const { WatchResponse } = rpc;
type WatchStream = ServerDuplexStream<rpc.WatchRequest, rpc.WatchResponse>;

const unavailable: EtcdStatus = { code: GrpcCode.Unavailable, message: "going away" };
const never = new Promise<never>(() => undefined);

function start(context: TestContext, server: ScriptedServer): Promise<ScriptedServer> {
  context.after(() => server.stop());
  return server.start();
}

function connect(context: TestContext, options: ClientOptions): Client {
  const client = createClient({ commandTimeoutMs: 10_000, ...options });
  context.after(() => client.close());
  return client;
}

/** Returns an endpoint on which nothing listens. */
async function deadEndpoint(): Promise<string> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return `127.0.0.1:${port}`;
}

function withStatus(entry: EtcdStatus): (error: EtcdError) => true {
  return (error) => {
    assert.deepEqual([error.code, error.message], [entry.code, entry.message]);
    return true;
  };
}

const getPath = ({ path }: { readonly path: string }): string => path;

function rangeResponse(count: number): rpc.RangeResponse {
  return rpc.RangeResponse.create({ count });
}

test("a string instead of an array of endpoints is rejected before dialing", (t) => {
  const text = "127.0.0.1:2379" as unknown as string[];
  const rejection = { name: "TypeError", message: /^endpoints must be an array/ };
  assert.throws(() => createClient({ endpoints: text }), rejection);
  const client = connect(t, { endpoints: ["127.0.0.1:1"] });
  assert.throws(() => client.setEndpoints(text), rejection);
});

test("a stream is repeated only if its RPC is declared idempotent", async (t) => {
  let attempts = 0;
  const { erase } = rpc.History;
  const server = new ScriptedServer().unary({ ...erase, responseStream: false }, () => {
    if (++attempts % 2 === 1) throw toStatus(unavailable);
    return rpc.EraseResponse.create();
  });
  const client = connect(t, { endpoints: [(await start(t, server)).endpoint] });
  assert.equal((await client.stream(erase, {}).next()).done, false);
  const write: typeof erase = { ...erase, options: { ...erase.options, idempotency: "unknown" } };
  await assert.rejects(client.stream(write, {}).next(), withStatus(unavailable));
  assert.equal(attempts, 3);
});

describe("unary calls", () => {
  test("a read fails over to another server", async (t) => {
    const bad = await start(t, unavailableServer());
    const good = await start(
      t,
      new ScriptedServer().unary(rpc.KV.range, () => rangeResponse(1)),
    );
    const client = connect(t, { endpoints: [bad.endpoint, good.endpoint] });
    for (let i = 0; i < 3; i++) {
      assert.equal((await client.kv.range({})).count, 1);
    }
  });

  test("the guard sees each request, and a rejected request is not sent", async (t) => {
    let puts = 0;
    const server = new ScriptedServer()
      .unary(rpc.KV.range, () => rangeResponse(1))
      .unary(rpc.KV.put, () => {
        puts++;
        return rpc.PutResponse.create();
      });
    const { endpoint } = await start(t, server);
    const seen: string[] = [];
    const guard = (method: string, request: object): void => {
      seen.push(method);
      if ("value" in request) throw new Error("read only");
    };
    const client = connect(t, { endpoints: [endpoint], guard });
    assert.equal((await client.kv.range({})).count, 1);
    await assert.rejects(client.kv.put({ key: "a" }), { message: "read only" });
    const stream = client.stream(rpc.KV.put, { key: Buffer.from("a") });
    await assert.rejects(stream.next(), { message: "read only" });
    assert.deepEqual([seen, puts], [[rpc.KV.range, rpc.KV.put, rpc.KV.put].map(getPath), 0]);
  });

  test("the guard can check the endpoint, and the check does not count toward the timeout", async (t) => {
    let puts = 0;
    const server = new ScriptedServer().unary(rpc.KV.put, () => {
      puts++;
      return rpc.PutResponse.create();
    });
    const { endpoint } = await start(t, server);
    let check = (target: string): Promise<void> => Promise.reject(new Error(`not ${target}`));
    const client = connect(t, { endpoints: [endpoint], guard: () => check });
    await assert.rejects(client.kv.put({ key: "a" }), { message: `not ${endpoint}` });
    assert.equal(puts, 0);
    const now = performance.now.bind(performance);
    check = () => {
      t.mock.method(performance, "now", () => now() + 120_000);
      return Promise.resolve();
    };
    await client.kv.put({ key: "a" }, { timeoutMs: 60_000 });
    assert.equal(puts, 1);
  });

  test("a pending check fails the call with its own error", async (t) => {
    const server = new ScriptedServer().unary(rpc.KV.range, () => rpc.RangeResponse.create());
    const { endpoint } = await start(t, server);
    const refusal = new Error("refused");
    const pending = Promise.reject(refusal);
    pending.catch(() => undefined);
    const client = connect(t, { endpoints: [endpoint], guard: () => async () => ({ pending }) });
    await assert.rejects(client.kv.range({ key: "a" }), (error) => error === refusal);
  });

  test("a write that may have been processed is not retried", async (t) => {
    let puts = 0;
    const count = (): never => {
      puts++;
      throw toStatus(unavailable);
    };
    const servers = [
      await start(t, new ScriptedServer().unary(rpc.KV.put, count)),
      await start(t, new ScriptedServer().unary(rpc.KV.put, count)),
    ];
    const client = connect(t, { endpoints: servers.map((server) => server.endpoint) });
    await assert.rejects(client.kv.put({}), withStatus(unavailable));
    assert.equal(puts, 1);
    await assert.rejects(client.kv.put({}), withStatus(unavailable));
    assert.equal(puts, 2);
  });

  test("a write declared repeatable is retried", async (t) => {
    let puts = 0;
    const server = new ScriptedServer().unary(rpc.KV.put, () => {
      if (++puts === 1) throw toStatus(unavailable);
      return rpc.PutResponse.create();
    });
    const { endpoint } = await start(t, server);
    assert.ok(await connect(t, { endpoints: [endpoint] }).kv.put({}, { retry: "repeatable" }));
    assert.equal(puts, 2);
  });

  test("endpoints can be replaced while calls continue", async (t) => {
    let reply = (): void => undefined;
    let arrive = (): void => undefined;
    const arrived = new Promise<void>((resolve) => (arrive = resolve));
    const first = new ScriptedServer().unary(rpc.KV.range, async () => {
      arrive();
      await new Promise<void>((resolve) => (reply = resolve));
      return rangeResponse(1);
    });
    const second = new ScriptedServer().unary(rpc.KV.range, () => rangeResponse(2));
    await start(t, first);
    await start(t, second);
    const client = connect(t, { endpoints: [first.endpoint] });
    const call = client.kv.range({});
    await arrived;
    client.setEndpoints([second.endpoint]);
    assert.deepEqual(client.endpoints, [second.endpoint]);
    assert.equal((await client.kv.range({})).count, 2);
    reply();
    assert.equal((await call).count, 1);
  });

  test("syncEndpoints skips learners and unstarted members, and keeps the form of known endpoints", async (t) => {
    const server = new ScriptedServer().unary(rpc.Cluster.memberList, () => {
      const own = rpc.Member.create({ name: "a", clientURLs: [`http://${server.endpoint}`] });
      const other = rpc.Member.create({ name: "b", clientURLs: ["http://b:1", "http://b:2"] });
      const learner = rpc.Member.create({ name: "l", clientURLs: ["http://l:1"], isLearner: true });
      const unstarted = rpc.Member.create({ clientURLs: ["http://u:1"] });
      return rpc.MemberListResponse.create({ members: [own, other, learner, unstarted] });
    });
    const { endpoint } = await start(t, server);
    const client = connect(t, { endpoints: [endpoint] });
    await client.syncEndpoints();
    assert.deepEqual(client.endpoints, [endpoint, "http://b:1", "http://b:2"]);
  });

  test("syncEndpoints keeps the read replicas in use, and adds no others", async (t) => {
    const server = new ScriptedServer().unary(rpc.Cluster.memberList, () => {
      const role = { isLearner: true, isReadReplica: true };
      const near = rpc.Member.create({
        name: "a",
        clientURLs: [`http://${server.endpoint}`],
        ...role,
      });
      const far = rpc.Member.create({ name: "r", clientURLs: ["http://r:1"], ...role });
      const voter = rpc.Member.create({ name: "b", clientURLs: ["http://b:1"] });
      return rpc.MemberListResponse.create({ members: [near, far, voter] });
    });
    const { endpoint } = await start(t, server);
    const client = connect(t, { endpoints: [endpoint] });
    await client.syncEndpoints();
    assert.deepEqual(client.endpoints, [endpoint, "http://b:1"]);
  });

  test("a failed sync keeps the endpoints and is logged", async (t) => {
    const server = new ScriptedServer().unary(rpc.Cluster.memberList, () => {
      throw toStatus(EtcdErrors.permissionDenied);
    });
    const { endpoint } = await start(t, server);
    const logged = await new Promise<unknown>((resolve) => {
      const log: ClientLog = (_level, message, fields) => {
        if (message === "failed to sync endpoints") resolve(fields["error"]);
      };
      connect(t, { endpoints: [endpoint], autoSyncIntervalMs: 10, log });
      // The client's own timer does not keep the process alive.
      const keepAliveTimer = setTimeout(() => undefined, 10_000);
      t.after(() => clearTimeout(keepAliveTimer));
    });
    assert.match(String(logged), /permission denied/);
  });

  test("a write goes to the only reachable endpoint", async (t) => {
    const good = await start(
      t,
      new ScriptedServer().unary(rpc.KV.put, () => rpc.PutResponse.create()),
    );
    const endpoints = [await deadEndpoint(), good.endpoint, await deadEndpoint()];
    assert.ok(await connect(t, { endpoints }).kv.put({}));
  });

  test("a server error keeps its code and message", async (t) => {
    const server = new ScriptedServer().unary(rpc.KV.compact, () => {
      throw toStatus(EtcdErrors.compacted);
    });
    const { endpoint } = await start(t, server);
    const call = connect(t, { endpoints: [endpoint] }).kv.compact({ revision: 1 });
    await assert.rejects(call, withStatus(EtcdErrors.compacted));
  });

  test("without a server the call times out and reports the reason", {
    timeout: 60_000,
  }, async (t) => {
    const client = connect(t, { endpoints: [await deadEndpoint()] });
    // On a slow host, the first call may time out before its connection is refused.
    let error: EtcdError;
    do {
      error = await client.kv.put({}, { timeoutMs: 150 }).then(
        () => assert.fail("the put succeeded"),
        (thrown: EtcdError) => thrown,
      );
      assert.ok(error.is(EtcdErrors.contextDeadlineExceeded));
    } while (!/connection refused/.test(String(error.cause)));
  });

  test("with failFast, a permanent failure fails the call immediately", async (t) => {
    const server = createServer((socket) => {
      socket.on("error", () => undefined).resume();
      socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    t.after(() => server.close());
    const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const client = connect(t, { endpoints: [endpoint], failFast: true });
    await assert.rejects(client.kv.range({}, { timeoutMs: 0 }), ({ cause }: EtcdError) => {
      assert.ok(cause instanceof UnreachableError);
      assert.deepEqual(
        cause.failures.map(({ reason }) => reason),
        ["notGrpc"],
      );
      return true;
    });
  });

  test("without a server the call fails at the dial timeout", async (t) => {
    const client = connect(t, { endpoints: [await deadEndpoint()], dialTimeoutMs: 50 });
    await assert.rejects(client.kv.range({}), withStatus(EtcdErrors.contextDeadlineExceeded));
  });

  test("a call without a response times out", async (t) => {
    const { endpoint } = await start(
      t,
      new ScriptedServer().unary(rpc.KV.range, () => never),
    );
    const call = connect(t, { endpoints: [endpoint] }).kv.range({}, { timeoutMs: 100 });
    await assert.rejects(call, withStatus(EtcdErrors.contextDeadlineExceeded));
  });

  test("an abort cancels a call that is waiting for a connection or a response", async (t) => {
    const arrived = new AbortController();
    const server = new ScriptedServer().unary(rpc.KV.range, () => {
      arrived.abort();
      return never;
    });
    const { endpoint } = await start(t, server);
    const reply = connect(t, { endpoints: [endpoint] }).kv.range({}, { signal: arrived.signal });
    await assert.rejects(reply, withStatus(EtcdErrors.contextCanceled));
    const abortedSignal = AbortSignal.abort();
    const dead = connect(t, { endpoints: [await deadEndpoint()] }).kv.range(
      {},
      { signal: abortedSignal },
    );
    await assert.rejects(dead, withStatus(EtcdErrors.contextCanceled));
  });

  test("closing the client cancels its calls", async (t) => {
    let arrive = (): void => undefined;
    const arrived = new Promise<void>((resolve) => {
      arrive = resolve;
    });
    const server = new ScriptedServer().unary(rpc.KV.range, () => {
      arrive();
      return never;
    });
    const { endpoint } = await start(t, server);
    const client = connect(t, { endpoints: [endpoint] });
    const call = client.kv.range({});
    await arrived;
    client.close();
    await assert.rejects(call, withStatus(EtcdErrors.contextCanceled));
    await assert.rejects(client.kv.range({}), withStatus(EtcdErrors.contextCanceled));
  });

  test("the metadata has the API version, and hasleader if requested", async (t) => {
    const seen: Record<string, unknown>[] = [];
    const server = new ScriptedServer().unary(rpc.KV.range, (_request, metadata) => {
      seen.push(metadata.getMap());
      return rangeResponse(0);
    });
    const { endpoint } = await start(t, server);
    const client = connect(t, { endpoints: [endpoint] });
    await client.kv.range({});
    await client.kv.range({}, { hasLeader: true });
    assert.deepEqual(
      seen.map((map) => [map["client-api-version"], map["hasleader"]]),
      [
        ["3.7", undefined],
        ["3.7", "true"],
      ],
    );
  });

  test("a stale token is replaced, and even a write is retried", async (t) => {
    const server = new ScriptedServer().unary(rpc.KV.put, (_request, metadata) => {
      if (metadata.get("token")[0] !== "second") throw toStatus(EtcdErrors.invalidAuthToken);
      return rpc.PutResponse.create();
    });
    const { endpoint } = await start(t, server);
    const tokens = ["first", "second"];
    const authToken = (): Promise<string | undefined> => Promise.resolve(tokens.shift());
    const client = connect(t, { endpoints: [endpoint], authToken });
    assert.ok(await client.kv.put({}));
    assert.ok(await client.kv.put({}));
    assert.deepEqual(tokens, []);
  });

  test("an authentication timeout fails the call", async (t) => {
    const server = new ScriptedServer().unary(rpc.Auth.authenticate, () => never);
    const { endpoint } = await start(t, server);
    const authToken = (own: Client): Promise<string | undefined> =>
      passwordToken(own, { name: "root", password: "x" }, 100);
    const client = connect(t, { endpoints: [endpoint], failFast: true, authToken });
    await assert.rejects(client.kv.put({}), /context deadline exceeded/);
  });
});

function unavailableServer(): ScriptedServer {
  return new ScriptedServer().unary(rpc.KV.range, () => {
    throw toStatus(unavailable);
  });
}

function header(revision: number): rpc.ResponseHeader {
  return rpc.ResponseHeader.create({ revision });
}

function eventAt(modRevision: number): Event {
  return Event.create({ kv: KeyValue.create({ modRevision }) });
}

/** Starts a server that runs the n-th script on the n-th watch stream, after the create request arrives. */
async function startWatchServer(
  t: TestContext,
  ...scripts: ((stream: WatchStream, create: rpc.WatchCreateRequest) => void)[]
): Promise<Client> {
  const server = new ScriptedServer().bidi(rpc.Watch.watch, (stream) => {
    const script = scripts.shift();
    stream.once("data", (request: rpc.WatchRequest) => {
      script?.(stream, request.createRequest as rpc.WatchCreateRequest);
    });
  });
  // A slow response causes a probe, which would otherwise fall back to a watch and use up a script.
  server.unary(rpc.Cluster.memberList, () => rpc.MemberListResponse.create());
  const { endpoint } = await start(t, server);
  return connect(t, { endpoints: [endpoint] });
}

async function collectRevisions(
  responses: AsyncIterable<rpc.WatchResponse>,
  count: number,
): Promise<number[]> {
  const revisions: number[] = [];
  for await (const { events } of responses) {
    revisions.push(...events.map((event) => event.kv?.modRevision ?? 0));
    if (revisions.length >= count) break;
  }
  return revisions;
}

describe("watch", () => {
  test("a watch resumes after the last revision when the stream breaks", async (t) => {
    const starts: number[] = [];
    const client = await startWatchServer(
      t,
      (stream, create) => {
        starts.push(create.startRevision);
        stream.write(WatchResponse.create({ created: true, header: header(5) }));
        stream.emit("error", toStatus(unavailable));
      },
      (stream, create) => {
        starts.push(create.startRevision);
        stream.write(WatchResponse.create({ created: true, header: header(5) }));
        stream.write(WatchResponse.create({ events: [eventAt(6), eventAt(6), eventAt(7)] }));
        stream.write(WatchResponse.create({ events: [eventAt(8)], fragment: true }));
        stream.emit("error", toStatus(unavailable));
      },
      (stream, create) => {
        starts.push(create.startRevision);
        stream.write(WatchResponse.create({ created: true, header: header(9) }));
        stream.write(WatchResponse.create({ events: [eventAt(8)], fragment: true }));
        stream.write(WatchResponse.create({ events: [eventAt(8), eventAt(9)] }));
      },
    );
    const watcher = client.watch({ key: Buffer.from("k"), fragment: true });
    assert.deepEqual(await collectRevisions(watcher, 6), [6, 6, 7, 8, 8, 9]);
    assert.deepEqual(starts, [0, 6, 8]);
  });

  test("the error after a compaction has the first available revision", async (t) => {
    const client = await startWatchServer(t, (stream) => {
      stream.write(WatchResponse.create({ created: true, header: header(5) }));
      stream.write(WatchResponse.create({ canceled: true, compactRevision: 4 }));
    });
    const watcher = client.watch({ startRevision: 2 });
    assert.equal((await watcher.next()).value?.created, true);
    await assert.rejects(watcher.next(), (error: WatchCompactedError) => {
      assert.ok(error instanceof WatchCompactedError);
      assert.ok(error.is(EtcdErrors.compacted));
      assert.equal(error.compactRevision, 4);
      return true;
    });
  });

  test("a watch that the server rejects fails with its reason", async (t) => {
    const cancelReason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    const client = await startWatchServer(t, (stream) => {
      stream.write(
        WatchResponse.create({ created: true, canceled: true, watchId: -1, cancelReason }),
      );
    });
    const watcher = client.watch({});
    await assert.rejects(watcher.next(), withStatus(EtcdErrors.permissionDenied));
    assert.equal((await watcher.next()).done, true);
  });

  test("a watch with hasLeader fails when there is no leader", async (t) => {
    const server = new ScriptedServer().bidi(rpc.Watch.watch, (stream) => {
      stream.emit("error", toStatus(EtcdErrors.noLeader));
    });
    const client = connect(t, { endpoints: [(await start(t, server)).endpoint] });
    const watcher = client.watch({ hasLeader: true });
    await assert.rejects(watcher.next(), withStatus(EtcdErrors.noLeader));
  });

  test("a progress request gets a response without events", async (t) => {
    let received: rpc.WatchRequest | undefined;
    const client = await startWatchServer(t, (stream) => {
      stream.write(WatchResponse.create({ created: true, header: header(5) }));
      stream.once("data", (request: rpc.WatchRequest) => {
        received = request;
        stream.write(WatchResponse.create({ watchId: -1, header: header(9) }));
      });
    });
    const watcher = client.watch({});
    watcher.requestProgress();
    await watcher.next();
    assert.equal((await watcher.next()).value?.header?.revision, 9);
    assert.ok(received?.progressRequest);
  });

  test("cancel ends iteration without an error, even if the client then closes", async (t) => {
    const client = await startWatchServer(t, (stream) => {
      stream.write(WatchResponse.create({ created: true, header: header(5) }));
    });
    const watcher = client.watch({});
    await watcher.next();
    const next = watcher.next();
    watcher.cancel();
    client.close();
    assert.equal((await next).done, true);
  });

  test("closing the client ends iteration with an error", async (t) => {
    const client = await startWatchServer(t, (stream) => {
      stream.write(WatchResponse.create({ created: true, header: header(5) }));
    });
    const watcher = client.watch({});
    await watcher.next();
    const next = watcher.next();
    client.close();
    await assert.rejects(next, withStatus(EtcdErrors.contextCanceled));
  });
});

type KeepAliveStream = ServerDuplexStream<rpc.LeaseKeepAliveRequest, rpc.LeaseKeepAliveResponse>;

/** Starts a server that responds to keep-alive requests with the given TTLs, in order. */
async function startLeaseServer(t: TestContext, ...replies: (number | "break")[]): Promise<Client> {
  const server = new ScriptedServer().bidi(rpc.Lease.leaseKeepAlive, (stream: KeepAliveStream) => {
    stream.on("data", ({ ID }: rpc.LeaseKeepAliveRequest) => {
      const reply = replies.shift();
      if (reply === "break") {
        stream.emit("error", toStatus(unavailable));
      } else if (reply !== undefined) {
        stream.write(rpc.LeaseKeepAliveResponse.create({ ID, TTL: reply }));
      }
    });
    stream.on("end", () => stream.end());
  });
  const { endpoint } = await start(t, server);
  return connect(t, { endpoints: [endpoint] });
}

describe("lease keep-alive", () => {
  test("keepAliveOnce retries after a broken stream, and throws for a missing lease", async (t) => {
    const client = await startLeaseServer(t, "break", 7, 0);
    assert.equal((await client.lease.keepAliveOnce(3n)).TTL, 7);
    await assert.rejects(client.lease.keepAliveOnce(3n), withStatus(EtcdErrors.leaseNotFound));
  });

  test("keepAlive survives a broken stream and reports a lost lease", async (t) => {
    const client = await startLeaseServer(t, "break", 1, 0);
    const responses = client.lease.keepAlive(3n);
    assert.equal((await responses.next()).value?.TTL, 1);
    await assert.rejects(responses.next(), withStatus(EtcdErrors.leaseNotFound));
  });

  test("an unresponsive stream is replaced before the lease is lost", async (t) => {
    let streams = 0;
    const server = new ScriptedServer().bidi(rpc.Lease.leaseKeepAlive, (stream) => {
      const isUnresponsive = ++streams === 1;
      stream.on("data", ({ ID }: rpc.LeaseKeepAliveRequest) => {
        if (!isUnresponsive) stream.write(rpc.LeaseKeepAliveResponse.create({ ID, TTL: 60 }));
      });
      stream.on("end", () => stream.end());
    });
    const { endpoint } = await start(t, server);
    const client = connect(t, { endpoints: [endpoint] });
    const responses = client.lease.keepAlive(3n, { firstResponseTimeoutMs: 6000 });
    assert.equal((await responses.next()).value?.TTL, 60);
    assert.equal(streams, 2);
  });

  test("a slow response is awaited without a second request, whose response would be misattributed", async (t) => {
    let requests = 0;
    const server = new ScriptedServer().bidi(rpc.Lease.leaseKeepAlive, (stream) => {
      stream.on("data", ({ ID }: rpc.LeaseKeepAliveRequest) => {
        requests++;
        setTimeout(() => stream.write(rpc.LeaseKeepAliveResponse.create({ ID, TTL: 600 })), 1500);
      });
    });
    const client = connect(t, { endpoints: [(await start(t, server)).endpoint] });
    await client.lease.keepAlive(3n, { firstResponseTimeoutMs: 600_000 }).next();
    assert.equal(requests, 1);
  });

  test("a lease without keep-alive responses is lost after its TTL", async (t) => {
    const client = await startLeaseServer(t, 1);
    const responses = client.lease.keepAlive(3n);
    assert.equal((await responses.next()).value?.TTL, 1);
    await assert.rejects(responses.next(), (error: EtcdError) => {
      assert.match(String(error.cause), /within the lease TTL/);
      return error.is(EtcdErrors.leaseNotFound);
    });
  });

  test("keepAlive ends cleanly on abort, and fails when the client closes", async (t) => {
    const client = await startLeaseServer(t, 60, 60);
    const stop = new AbortController();
    const one = client.lease.keepAlive(3n, { signal: stop.signal });
    const other = client.lease.keepAlive(4n);
    await one.next();
    await other.next();
    stop.abort();
    assert.equal((await one.next()).done, true);
    client.close();
    await assert.rejects(other.next(), withStatus(EtcdErrors.contextCanceled));
  });
});

test("a client without a token repeats a write that an auth change overtook", async (t) => {
  let attempts = 0;
  const server = new ScriptedServer().unary(rpc.KV.put, () => {
    if (++attempts === 1) throw rpc.EtcdError.from(EtcdErrors.authOldRevision);
    return rpc.PutResponse.create();
  });
  const { endpoint } = await start(t, server);
  await connect(t, { endpoints: [endpoint] }).kv.put({ key: Buffer.from("a") });
  assert.equal(attempts, 2);
});
