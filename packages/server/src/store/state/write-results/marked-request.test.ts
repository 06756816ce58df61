import assert from "node:assert/strict";
import { test } from "node:test";
import { AuthUserChangePasswordRequest, toPutRequest } from "@kvorum/proto";
import { ANONYMOUS } from "../../auth/caller.ts";
import { parseWriteId } from "../../../base/lib/write-id.ts";
import type { RaftRequest } from "../raft-request.ts";
import { encodeMarkedRequest } from "./marked-request.ts";
import { readFingerprint, readKeyWord } from "./write-mark.ts";

const ID = parseWriteId("694d9b7c01e2f105.2a.0123456789abcdef");
const REQUESTS = [
  { kind: "put", message: toPutRequest({ key: "k", value: "v" }) },
  { kind: "put", message: toPutRequest({ key: "k", value: "v".repeat(5000) }) },
  { kind: "leaseGrant", message: { ID: -7n, TTL: 60 } },
  {
    kind: "authUserChangePassword",
    message: AuthUserChangePasswordRequest.create({ name: "a", hashedPassword: "aGFzaA==" }),
  },
];

const encodeAll = (): Buffer[] =>
  REQUESTS.map((request) =>
    encodeMarkedRequest(1n, { ...request, caller: ANONYMOUS } as RaftRequest, ID),
  );

test("the key is that of 0.7.0, or a resend through another release would be applied again", () => {
  assert.deepEqual(
    encodeAll().map((data) => readKeyWord(data, 2)),
    [1468332021, -1837078001, 1389785295, 1774603454],
  );
});

test("the fingerprint is that of 0.8.0", () => {
  const expected = [1950727375, -888308267, 1491966825, 1562164600];
  assert.deepEqual(encodeAll().map(readFingerprint), expected);
});
