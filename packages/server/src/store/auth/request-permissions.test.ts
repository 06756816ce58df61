import assert from "node:assert/strict";
import { test } from "node:test";
import { Permission_Type, PutRequest, RequestOp, TxnRequest } from "@kvorum/proto";
import { nodeClock } from "../../base/env/node-env.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { MemoryEngines } from "../storage/testing/memory-engine.ts";
import { openBackend } from "../storage/open-backend.ts";
import { AuthStore, ROOT } from "./auth-store.ts";
import { type Caller, MEMBER } from "./caller.ts";
import { RequestPermissions } from "./request-permissions.ts";

/** A store in which Ann can write keys with the prefix "a". */
async function setUp(): Promise<{ auth: AuthStore; ann: Caller }> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await fs.mkdir("store", 0o700);
  const auth = await AuthStore.load(await openBackend(await new MemoryEngines(fs).open("store")));
  const [key, rangeEnd] = ["a", "b"].map((text) => Buffer.from(text));
  for (const name of [ROOT, "ann"]) auth.addUser(name, Buffer.from("hash"), false);
  auth.addRole("some");
  auth.grantPermission("some", { permType: Permission_Type.WRITE, key: key!, rangeEnd: rangeEnd! });
  auth.grantRole("ann", "some");
  auth.grantRole(ROOT, ROOT);
  auth.enable();
  return { auth, ann: { kind: "client", user: "ann", authRevision: auth.revision } };
}

test("only the kind of a caller lets it skip the permission checks", async () => {
  const { auth } = await setUp();
  assert.equal(auth.isRoot(MEMBER), true);
  assert.throws(() => auth.isRoot({ ...MEMBER, kind: "client" }), /user name is empty/);
});

/** Nested transactions, each with a put using the lease in both branches. */
function nestedTxn(depth: number, lease: bigint): TxnRequest {
  const requestPut = PutRequest.create({ key: Buffer.from("a"), lease });
  const requestTxn = depth === 0 ? undefined : nestedTxn(depth - 1, lease);
  const branch = [RequestOp.create({ requestPut }), RequestOp.create({ requestTxn })];
  return TxnRequest.create({ success: branch, failure: branch });
}

test("a transaction checks a lease's keys only once, however many puts reference it", async () => {
  const { auth, ann } = await setUp();
  let lookups = 0;
  const getLeaseKeys = (lease: bigint): string[] => {
    lookups += 1;
    return lease === 1n ? ["a/1", "a/2"] : ["a/1", "b"];
  };
  const permissions = new RequestPermissions({ auth, getLeaseKeys });
  permissions.txn(ann, nestedTxn(5, 1n));
  assert.equal(lookups, 1);
  const denied = { message: "etcdserver: permission denied" };
  assert.throws(() => permissions.txn(ann, nestedTxn(5, 2n)), denied);
  assert.throws(
    () => permissions.put(ann, PutRequest.create({ key: Buffer.from("a"), lease: 2n })),
    denied,
  );
});
