/** Tests locks, STM and sessions with lost responses and concurrent reads, which are rare with real servers. */
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { type EtcdError, EtcdErrors, type EtcdStatus, KeyValue, toText } from "@kvorum/proto";
import * as rpc from "@kvorum/proto";
import { type Client, createClient } from "../client.ts";
import { isOutcomeUnknown } from "../diagnostics/errors.ts";
import { ScriptedServer, toStatus } from "../testing/scripted-server.ts";
import { Group } from "./group/group.ts";
import { Election } from "./leader/election.ts";
import { LeaderLatch } from "./leader/leader-latch.ts";
import { Mutex } from "./mutex.ts";
import { Barrier } from "./recipes/barrier.ts";
import { Queue } from "./recipes/queue.ts";

const connectionLost: EtcdStatus = { code: 14, message: "connection lost" };
const responseUnreadable: EtcdStatus = {
  code: 2,
  message: `${rpc.WRITE_APPLIED} at revision 7, but its response could not be read`,
};
const header = (revision: number): rpc.ResponseHeader => rpc.ResponseHeader.create({ revision });

/** A server that grants leases and handles transactions with `txn`. */
async function serve(
  t: TestContext,
  txn: (request: rpc.TxnRequest) => rpc.TxnResponse | Promise<never>,
  commandTimeoutMs = 10_000,
): Promise<Client> {
  const server = new ScriptedServer()
    .unary(rpc.Lease.leaseGrant, () => rpc.LeaseGrantResponse.create({ ID: 0xabn, TTL: 60 }))
    .unary(rpc.Lease.leaseRevoke, () => rpc.LeaseRevokeResponse.create())
    .unary(rpc.KV.range, () => rpc.RangeResponse.create({ header: header(9) }))
    .unary(rpc.KV.txn, txn);
  await server.start();
  const client = createClient({ endpoints: [server.endpoint], commandTimeoutMs });
  t.after(() => {
    client.close();
    server.stop();
  });
  return client;
}

function rangeOp(...kvs: Partial<KeyValue>[]): rpc.ResponseOp {
  const all = kvs.map((kv) => KeyValue.create(kv));
  return rpc.ResponseOp.create({ responseRange: rpc.RangeResponse.create({ kvs: all }) });
}

describe("a lock", () => {
  test("is acquired and released even when the first responses are lost", async (t) => {
    const requests: rpc.TxnRequest[] = [];
    const client = await serve(t, (request) => {
      requests.push(request);
      if (requests.length % 2 === 1) throw toStatus(connectionLost);
      const ownKey = rangeOp({ createRevision: 7 });
      const isEnqueue = request.success[0]?.requestPut !== undefined;
      return rpc.TxnResponse.create({
        header: header(9),
        responses: isEnqueue ? [ownKey, ownKey] : [],
      });
    });
    const mutex = new Mutex(await client.session(), "lock");
    await mutex.lock();
    assert.equal(mutex.isOwner().createRevision, 7);
    assert.equal(mutex.isLocked, true);
    await mutex.unlock();
    assert.equal(requests.length, 4);
    const [put, deletion] = [requests[0]?.success[0]?.requestPut, requests[3]];
    assert.deepEqual([toText(put?.key), put?.lease], ["lock/ab", 0xabn]);
    assert.equal(deletion?.compare[0]?.createRevision, 7);
    assert.equal(toText(deletion?.success[0]?.requestDeleteRange?.key), "lock/ab");
  });
});

describe("a write that was applied, but whose response cannot be read,", () => {
  test("acquires a lock", async (t) => {
    let calls = 0;
    const client = await serve(t, () => {
      if (++calls === 1) throw toStatus(responseUnreadable);
      const ownKey = rangeOp({ createRevision: 7 });
      return rpc.TxnResponse.create({ header: header(9), responses: [ownKey, ownKey] });
    });
    const mutex = new Mutex(await client.session(), "lock");
    assert.equal(await mutex.tryLock(), true);
    assert.equal(mutex.fence?.token, 7);
  });

  test("commits an STM transaction once", async (t) => {
    const commit = t.mock.fn(() => Promise.reject(toStatus(responseUnreadable)));
    const { response } = await (await serve(t, commit)).stm((transaction) =>
      Promise.resolve(transaction.put("a", "1", { prevKv: true })),
    );
    assert.deepEqual([response.header?.revision, commit.mock.callCount()], [7, 1]);
  });
});

test("each try call fails after the command timeout if the member is frozen", async (t) => {
  const client = await serve(t, () => new Promise<never>(() => undefined), 100);
  const session = await client.session({ timeoutMs: 0 });
  const [queue, mutex] = [new Queue(session, "jobs"), new Mutex(session, "lock")];
  const isTimeout = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);
  await assert.rejects(queue.tryTake(), isTimeout);
  await assert.rejects(
    queue.tryProcess(() => Promise.resolve()),
    isTimeout,
  );
  await assert.rejects(mutex.tryLock(), isTimeout);
});

test("a recipe's outcome stays unknown if a retry is rejected", async (t) => {
  let statuses: (EtcdStatus | undefined)[] = [];
  const client = await serve(t, () => {
    const status = statuses.shift();
    if (status !== undefined) throw toStatus(status);
    return rpc.TxnResponse.create({ succeeded: true, header: header(9) });
  });
  // The client does not resend after this error, so the recipe makes a new call.
  const lost: EtcdStatus = { code: 4, message: "context deadline exceeded" };
  statuses = [lost, EtcdErrors.permissionDenied];
  await assert.rejects(new Queue(await client.session(), "jobs").add("wash"), isOutcomeUnknown);
  statuses = [undefined, lost, EtcdErrors.permissionDenied];
  await assert.rejects(new Barrier(client, "gate").hold(), isOutcomeUnknown);
});

describe("an election", () => {
  test("applies the leader's updates in order, each as a compare-and-swap", async (t) => {
    const puts: [string, number | undefined][] = [];
    const client = await serve(t, ({ compare, success }) => {
      puts.push([toText(success[0]?.requestPut?.value), compare[1]?.modRevision]);
      return rpc.TxnResponse.create({ succeeded: true, header: header(puts.length) });
    });
    const election = new Election(await client.session(), "office");
    await election.campaign("a");
    await Promise.all(["b", "c"].map((value) => election.proclaim(value)));
    assert.deepEqual(puts, [
      ["a", undefined],
      ["b", 1],
      ["c", 2],
    ]);
  });
});

describe("a group", () => {
  test("adds a member exactly once, even when the first response is lost", async (t) => {
    const keys: string[] = [];
    const client = await serve(t, ({ success }) => {
      keys.push(toText(success[1]?.requestPut?.key));
      if (keys.length === 1) throw toStatus(connectionLost);
      const responses = [rangeOp({ version: 1 }), rangeOp({ lease: 0xabn })];
      return rpc.TxnResponse.create({ header: header(9), responses });
    });
    const member = await new Group(client, "jobs").join("worker", { sequential: true });
    assert.equal(member.name, "worker-0000000001");
    assert.deepEqual(keys, ["jobs/worker-0000000001", "jobs/worker-0000000001"]);
  });
});

describe("a leader latch", () => {
  test("retries after transient errors and stops on a permanent one", async (t) => {
    let calls = 0;
    const client = await serve(t, () => {
      const transient = EtcdErrors.leaseNotFound;
      throw toStatus(++calls < 3 ? transient : EtcdErrors.permissionDenied);
    });
    const latch = new LeaderLatch(client, "office");
    const isPermissionDenied = (error: EtcdError): boolean => error.is(EtcdErrors.permissionDenied);
    await assert.rejects(latch.lead(), isPermissionDenied);
    assert.equal(isPermissionDenied((await latch.done) as EtcdError), true);
    assert.deepEqual([calls, latch.isLeader], [3, false]);
  });
});

describe("an STM transaction", () => {
  test("reads at one revision, even with concurrent reads", async (t) => {
    const read: [string[], number[]][] = [];
    const client = await serve(t, ({ success, compare }) => {
      const ranges = success.flatMap(({ requestRange }) => requestRange ?? []);
      if (compare.length === 0) {
        read.push([ranges.map(({ key }) => toText(key)), ranges.map(({ revision }) => revision)]);
      }
      const responses = ranges.map(() => rangeOp());
      return rpc.TxnResponse.create({ succeeded: true, header: header(5), responses });
    });
    await client.stm(async (transaction) => {
      await Promise.all([
        transaction.getAll(["a", "b", "a"]),
        transaction.get("c"),
        transaction.get("a"),
      ]);
    });
    assert.deepEqual(read, [
      [
        ["a", "b"],
        [0, 0],
      ],
      [["c"], [5]],
    ]);
  });

  test("is retried after a read at a compacted revision, even if a later read fails otherwise", async (t) => {
    const failures = [undefined, EtcdErrors.compacted, EtcdErrors.tooManyRequests];
    const client = await serve(t, ({ success }) => {
      const failure = failures.shift();
      if (failure !== undefined) throw toStatus(failure);
      const responses = success.map(() => rangeOp());
      return rpc.TxnResponse.create({ succeeded: true, header: header(5), responses });
    });
    let attempts = 0;
    const { value } = await client.stm(async (transaction) => {
      attempts++;
      await transaction.get("a");
      await transaction.get("b").catch(() => transaction.get("c"));
      return attempts;
    });
    assert.equal(value, 2);
    assert.deepEqual(failures, []);
  });

  test("is retried if a restore has removed its revision", async (t) => {
    let calls = 0;
    const client = await serve(t, () => {
      if (++calls === 2) throw toStatus(EtcdErrors.futureRevision);
      return rpc.TxnResponse.create({ succeeded: true, header: header(5) });
    });
    await client.stm((transaction) => transaction.get("a").then(() => transaction.get("b")));
    assert.equal(calls, 5);
  });

  test("does not retry a commit whose response is lost", async (t) => {
    let commits = 0;
    const client = await serve(t, () => {
      commits++;
      throw toStatus(connectionLost);
    });
    const put = client.stm((transaction) => {
      transaction.put("a", "1");
      return Promise.resolve();
    });
    await assert.rejects(put, (error: EtcdError) => error.message === connectionLost.message);
    assert.equal(commits, 1);
  });

  test("checks the keys it has read and, for snapshot isolation, those it writes", async (t) => {
    const commits: rpc.TxnRequest[] = [];
    const client = await serve(t, (request) => {
      if (request.success[0]?.requestPut !== undefined) commits.push(request);
      const responses = request.success.map(() => rangeOp({ modRevision: 3 }));
      return rpc.TxnResponse.create({ succeeded: true, header: header(5), responses });
    });
    for (const isolation of ["serializableSnapshot", "serializable", "readCommitted"] as const) {
      await client.stm(
        async (transaction) => {
          await transaction.get("read");
          transaction.put("written", "1");
        },
        { isolation },
      );
    }
    const guards = commits.map(({ compare }) =>
      compare.map(({ key, result, modRevision }) => [toText(key), result, modRevision]),
    );
    const { EQUAL, LESS } = rpc.Compare_CompareResult;
    const unchanged = ["read", EQUAL, 3];
    assert.deepEqual(guards, [[unchanged, ["written", LESS, 6]], [unchanged], []]);
  });
});

describe("a session", () => {
  /** A server that renews a lease with these responses and then stops responding. */
  async function connect(t: TestContext, replies: rpc.LeaseKeepAliveResponse[]): Promise<Client> {
    const server = new ScriptedServer()
      .unary(rpc.Lease.leaseGrant, ({ TTL }) => rpc.LeaseGrantResponse.create({ ID: 1n, TTL }))
      .bidi(rpc.Lease.leaseKeepAlive, (stream) => {
        stream.on("data", () => {
          const reply = replies.shift();
          if (reply !== undefined) stream.write(reply);
        });
      });
    await server.start();
    const client = createClient({ endpoints: [server.endpoint] });
    t.after(() => {
      client.close();
      server.stop();
    });
    return client;
  }

  test("is lost after its TTL if keep-alives get no response", async (t) => {
    const session = await (await connect(t, [])).session({ ttlSeconds: 1 });
    assert.equal((await session.done)?.is(EtcdErrors.leaseNotFound), true);
    assert.equal(session.isAlive, false);
  });

  test("is lost one grace period before its lease can expire", async (t) => {
    const renewed = rpc.LeaseKeepAliveResponse.create({ ID: 1n, TTL: 601 });
    const client = await connect(t, [renewed]);
    const session = await client.session({ ttlSeconds: 1, graceSeconds: 600 });
    assert.equal(session.ttlSeconds, 601);
    assert.equal((await session.done)?.is(EtcdErrors.leaseNotFound), true);
  });
});
