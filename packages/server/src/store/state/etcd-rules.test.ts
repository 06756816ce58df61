import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  CompactionRequest,
  InternalAuthenticateRequest,
  LeaseGrantRequest,
  Permission_Type,
  PutRequest,
  getOp,
  keyMissing,
  putOp,
  TxnRequest,
} from "@kvorum/proto";
import { ANONYMOUS, type Caller } from "../auth/caller.ts";
import { encodeRaftRequest, type RaftRequest } from "./raft-request.ts";
import { Replica } from "./testing/replica.ts";

const bytes = (text: string): Buffer => Buffer.from(text);

/** Enables auth. The user ann may read and write the ranges. */
async function open(t: TestContext, ...ranges: string[]) {
  const replica = await Replica.open({ wallMs: () => 1 });
  t.after(() => replica.close());
  const { auth } = replica.state;
  for (const name of ["root", "ann"]) {
    auth.addUser(name, bytes("hash"), false);
    auth.addRole(name);
    auth.grantRole(name, name);
  }
  for (const [key, end] of ranges) {
    auth.grantPermission("ann", {
      key: bytes(key!),
      rangeEnd: bytes(end!),
      permType: Permission_Type.READWRITE,
    });
  }
  auth.enable();
  const ann = { kind: "client", user: "ann", authRevision: auth.revision } as Caller;
  const apply = (kind: string, message: object, caller: Caller, etcdMinor?: number): void =>
    void replica.apply(encodeRaftRequest(1n, { kind, message, caller, etcdMinor } as RaftRequest));
  return { state: replica.state, ann, apply };
}

test("etcd's compactions and lease grants carry no user, and only its mark lets them apply", async (t) => {
  const { state, ann, apply } = await open(t, "az");
  apply("put", PutRequest.create({ key: bytes("a") }), ann);
  for (const etcdMinor of [undefined, 7]) {
    apply("compaction", CompactionRequest.create({ revision: 2 }), ANONYMOUS, etcdMinor);
    apply("leaseGrant", LeaseGrantRequest.create({ ID: 5n, TTL: 60 }), ANONYMOUS, etcdMinor);
    assert.deepEqual(
      [state.store.compactRevision === 2, state.lessor.size],
      etcdMinor ? [true, 1] : [false, 0],
    );
  }
  await state.store.compacted;
});

test("a login that etcd has logged gives the token that etcd returns", async (t) => {
  const { state, apply } = await open(t);
  for (const simpleToken of ["first", "second"]) {
    apply(
      "authenticate",
      InternalAuthenticateRequest.create({ name: "ann", simpleToken }),
      ANONYMOUS,
      7,
    );
  }
  assert.deepEqual(
    ["first.0", "second.1", "second.2"].map((token) => state.tokens.getUser(token)),
    ["ann", "ann", undefined],
  );
});

test("before 3.7, a transaction's writes apply although one of its ranges is denied", async (t) => {
  const { state, ann, apply } = await open(t, "ab");
  const txn = TxnRequest.create({ success: [putOp("a", ""), getOp("z")] });
  for (const [etcdMinor, revision] of [
    [undefined, 1],
    [7, 1],
    [6, 2],
  ]) {
    apply("txn", txn, ann, etcdMinor);
    assert.equal(state.store.currentRevision, revision);
  }
});

test("a comparison with an inverted range is denied where etcd's search gives up", async (t) => {
  const { state, ann, apply } = await open(t, "ab", "cd", "xz");
  const txn = (rangeEnd: string) =>
    TxnRequest.create({
      compare: [keyMissing({ key: bytes("y"), rangeEnd: bytes(rangeEnd) })],
      success: [putOp("a", "")],
    });
  for (const [rangeEnd, etcdMinor, revision] of [
    ["b", 7, 1],
    ["e", 7, 2],
    ["b", undefined, 3],
  ] as const) {
    apply("txn", txn(rangeEnd), ann, etcdMinor);
    assert.equal(state.store.currentRevision, revision);
  }
});
