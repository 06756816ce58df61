import assert from "node:assert/strict";
import { test } from "node:test";
import { PurgeRequest, PurgeResponse } from "@kvorum/proto";
import type { Call, UnaryHandler } from "../../rpc/service.ts";
import { historyMethods } from "./methods.ts";
import { stubPeerRelease, createScriptedMember } from "../../api/testing/scripted-member.ts";

/** Purges history in a cluster where another member runs the given release. */
async function purge(release: string): Promise<unknown> {
  const purged = () => Promise.resolve(PurgeResponse.create());
  const history = { ...createScriptedMember({}).history, purge: purged };
  const methods = historyMethods(
    createScriptedMember({ history, releases: stubPeerRelease(release) }),
  );
  const found = methods.find(({ method }) => method.path.endsWith("/Purge"));
  assert.ok(found?.kind === "unary");
  const handler = found.handler as UnaryHandler<PurgeRequest, PurgeResponse>;
  return handler(PurgeRequest.create(), { client: {} } as Call);
}

test("a purge is rejected while any member's release does not support it", async () => {
  await assert.rejects(
    purge("0.1.0"),
    /runs Kvorum 0\.1\.0, which does not support history: upgrade/,
  );
  assert.ok(await purge("0.2.0"));
});
