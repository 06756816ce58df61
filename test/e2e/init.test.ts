import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { test } from "node:test";
import { InitHost } from "../harness/init-host.ts";

test("init --start serves the admin's context with auth, and a rerun changes nothing", async () => {
  const host = await InitHost.create();
  await host.withMember([...host.initArgs, "--start"], async () => {
    assert.match(await host.ctl("auth", "status"), /Authentication Status: true/);
    assert.match(await host.ctl("config", "list"), /early-compaction-keep +8 +cluster/);
    const { stdout } = await host.init("-w", "json");
    const { changed, key } = JSON.parse(stdout) as { changed: boolean; key: string };
    assert.equal(changed, false);
    assert.equal(statSync(key).mode & 0o777, 0o600);
  });
});
