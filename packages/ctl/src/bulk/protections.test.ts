import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";
import { type Action, Plan } from "./plan.ts";
import { checkProtections } from "./protections.ts";

function storeWith(protectionList: () => Promise<unknown>): Store {
  const client = { traffic: { protectionList } } as unknown as Store["client"];
  return { client, call: (rpc) => rpc({}) };
}

const protections = [{ prefix: Buffer.from("/a/"), keysMax: 200 }];
const protectedStore = storeWith(() => Promise.resolve({ protections }));

async function check(store: Store, ...parts: [Action, string, number][]): Promise<void> {
  const plan = new Plan();
  for (const [action, prefix, count] of parts) {
    for (let i = 0; i < count; i++) {
      await plan.add({ action, key: Buffer.from(`${prefix}${i}`), modRevision: 1 });
    }
  }
  try {
    await checkProtections(store, plan);
  } finally {
    await plan.close();
  }
}

test("the deletions of a plan count together, although each of its transactions would pass", async () => {
  await assert.rejects(
    check(protectedStore, ["delete", "/a/", 201]),
    /201 keys under the protected prefix \/a\/, which allows 200; nothing was changed;.* protect set \/a\/ --max-deletes 201$/,
  );
});

test("writes, and deletions under other prefixes, do not count", async () => {
  await assert.doesNotReject(
    check(protectedStore, ["delete", "/a/", 200], ["change", "/a/x", 5], ["delete", "/ab/", 5]),
  );
});

test("a server without protections allows the plan, but any other failure to list them stops it", async () => {
  const failing = (error: EtcdError): Store => storeWith(() => Promise.reject(error));
  await check(failing(new EtcdError(GrpcCode.Unimplemented, "unknown service")), [
    "delete",
    "/a/",
    300,
  ]);
  const timeout = EtcdError.from(EtcdErrors.deadlineExceeded);
  await assert.rejects(check(failing(timeout), ["delete", "/a/", 300]), timeout);
});
