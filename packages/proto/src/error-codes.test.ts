import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EtcdError, EtcdErrors, findEtcdStatus, GrpcCode, grpcCodeName } from "./index.ts";

describe("errors", () => {
  test("every entry is found by its code and text", () => {
    const entries = Object.values(EtcdErrors);
    assert.equal(entries.length, 74);
    for (const entry of entries) {
      assert.equal(findEtcdStatus(entry.code, entry.message), entry);
    }
  });

  test("an error from the wire matches its entry", () => {
    const text = "etcdserver: mvcc: required revision has been compacted";
    assert.ok(new EtcdError(GrpcCode.OutOfRange, text).is(EtcdErrors.compacted));
    const proxied = new EtcdError(GrpcCode.Unknown, text);
    assert.ok(proxied.is(EtcdErrors.compacted));
    assert.deepEqual([proxied.code, proxied.status], [GrpcCode.Unknown, undefined]);
    assert.ok(!new EtcdError(GrpcCode.Unknown, "context canceled").is(EtcdErrors.contextCanceled));
    assert.equal(new EtcdError(GrpcCode.Unknown, "else").status, undefined);
  });

  test("toRpcString matches Go's formatting of a gRPC status", () => {
    assert.equal(
      EtcdError.from(EtcdErrors.permissionDenied).toRpcString(),
      "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
    );
    assert.equal(grpcCodeName(99), "Code(99)");
  });
});
