import assert from "node:assert/strict";
import { test } from "node:test";
import {
  BinaryReader,
  InternalRaftRequest,
  PutRequest,
  RequestHeader,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import { ANONYMOUS, MEMBER } from "../auth/caller.ts";
import { checkTxnRequest, TXN_NESTING_MAX } from "../mvcc/txn/txn-check.ts";
import { decodeRaftRequest, encodeRaftRequest, type RaftRequest } from "./raft-request.ts";

const ID = 0x1234_5678_9abc_def0n;
const bytes = (text: string): Buffer => Buffer.from(text);

const caller = { kind: "client" as const, user: "ann", authRevision: 7 };
const requests: RaftRequest[] = [
  {
    kind: "put",
    message: PutRequest.create({ key: bytes("k"), value: bytes("v"), lease: 7n }),
    caller,
  },
  {
    kind: "put",
    message: PutRequest.create({ key: bytes("k"), value: Buffer.alloc(40_000, 1) }),
    caller: ANONYMOUS,
  },
  { kind: "leaseRevoke", message: { ID: 9n }, caller: MEMBER },
  { kind: "clusterVersionSet", message: { ver: "3.7.0" }, caller: MEMBER },
  { kind: "compaction", message: { revision: 5, physical: true }, caller },
  { kind: "authRoleDelete", message: { role: "r" }, caller },
];

for (const request of requests) {
  const size = InternalRaftRequest.encode(toInternalRequest(request)).length;
  test(`raft request: ${request.kind} of ${size} bytes encodes as in etcd and round-trips`, () => {
    const data = encodeRaftRequest(ID, request);
    assert.deepEqual(data, InternalRaftRequest.encode(toInternalRequest(request)));
    const { id, request: decoded } = decodeRaftRequest(data);
    assert.equal(id, ID);
    assert.equal(decoded?.kind, request.kind);
    assert.deepEqual(decoded.caller, request.caller);
    assert.deepEqual(InternalRaftRequest.encode(toInternalRequest(decoded)), data);
  });
}

test("raft request: without a header, the ID comes from the legacy field", () => {
  const put = PutRequest.create({ key: bytes("k") });
  const { id, request } = decodeRaftRequest(InternalRaftRequest.encode(withLegacyId({ put })));
  assert.equal(id, ID);
  assert.equal(request?.kind, "put");
});

test("raft request: an unknown request decodes as undefined, and truncated data is rejected", () => {
  const data = InternalRaftRequest.encode(withLegacyId({ authStatus: {} }));
  assert.deepEqual(decodeRaftRequest(data), { id: ID, request: undefined });
  const encoded = encodeRaftRequest(ID, requests[0]!);
  assert.throws(() => decodeRaftRequest(encoded.subarray(0, -1)), { name: "DecodeError" });
});

function toInternalRequest({ kind, message, caller }: RaftRequest): InternalRaftRequest {
  const { user: username, authRevision } = caller;
  const header = RequestHeader.create({ ID, username, authRevision });
  return InternalRaftRequest.create({ header, [kind]: message });
}

function withLegacyId(fields: Partial<InternalRaftRequest>): InternalRaftRequest {
  return InternalRaftRequest.create({ ID, ...fields });
}

function nestedPut(nesting: number): Extract<RaftRequest, { kind: "txn" }> {
  const requestPut = PutRequest.create({ key: bytes("k") });
  let message = TxnRequest.create({ success: [RequestOp.create({ requestPut })] });
  for (let level = 0; level < nesting; level++) {
    message = TxnRequest.create({ failure: [RequestOp.create({ requestTxn: message })] });
  }
  return { kind: "txn", message, caller };
}

test("raft request: an entry is decoded at any nesting that an earlier release or etcd has committed", () => {
  for (const nesting of [49, 50, 127, 500]) {
    const data = encodeRaftRequest(ID, nestedPut(nesting));
    assert.deepEqual(encodeRaftRequest(ID, decodeRaftRequest(data).request!), data);
  }
});

test("raft request: validation accepts exactly the nesting that release 0.7.0 can decode from the log", () => {
  const decodeAsReleased = (request: RaftRequest): unknown => {
    const reader = new BinaryReader(encodeRaftRequest(ID, request), 100);
    return InternalRaftRequest.read(reader, reader.end);
  };
  const deepest = nestedPut(TXN_NESTING_MAX);
  checkTxnRequest(deepest.message, 128);
  decodeAsReleased(deepest);
  const deeper = nestedPut(TXN_NESTING_MAX + 1);
  assert.throws(() => checkTxnRequest(deeper.message, 128), /nested more than 48 deep/);
  assert.throws(() => decodeAsReleased(deeper), /nested more than 100 deep/);
});

test("a client with the name and revision of a member is logged as anonymous", () => {
  const impostor = { ...MEMBER, kind: "client" as const };
  const data = encodeRaftRequest(ID, {
    kind: "leaseRevoke",
    message: { ID: 9n },
    caller: impostor,
  });
  assert.equal(decodeRaftRequest(data).request?.caller, ANONYMOUS);
});
