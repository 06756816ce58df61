import assert from "node:assert/strict";
import { test } from "node:test";
import { Site } from "./old-members-site.ts";

test("an old member without a quorum fails status, but no health check", async (t) => {
  const site = await Site.create(t, "http");
  await site.bootstrap(2);
  await site.kill("old0");
  await site.restore("new", 0);
  const { next } = await site.waitForFinding(site.endpoints(0), /: old1 at http:\/\/127\.0\.0\.1/);
  assert.match(next[0]!, /rehearsal.* production: leave them running/);
  const get = (path: string): Promise<Response> => fetch(site.clientUrl(0) + path);
  assert.match(await (await get("/metrics")).text(), /^kvorum_old_members 1$/m);
  for (const path of ["/health", "/livez", "/readyz"]) assert.equal((await get(path)).status, 200);
  assert.ok(site.members.get("old1")!.running);
});
