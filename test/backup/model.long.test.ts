/** Runs the random backups and restores of `model/` in namespaces of their own. `SEED=7` replays one sequence. */
// @minutes 40
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { trackChild } from "../harness/cleanup.ts";
import { goTools } from "../harness/go-tools.ts";
import { netnsSkipReason, UNSHARE_FLAGS } from "../harness/netns.ts";

const seed = process.env["SEED"] ?? "1";
const tools = await goTools("informer");
const lacksFirewall = spawnSync("nft", ["--version"]).status !== 0 && "nftables is not installed";
const skip = (await netnsSkipReason()) || lacksFirewall || tools.skip;

test(`backups stay restorable through random saves, rehearsals and restores (SEED=${seed})`, {
  skip,
}, async () => {
  assert.equal(tools.skip, false);
  const script = [join(import.meta.dirname, "model/main.ts"), seed, tools.path.informer];
  const command = [process.execPath, ...process.execArgv, ...script];
  const child = spawn("unshare", [...UNSHARE_FLAGS, ...command], { stdio: "inherit" });
  trackChild(child);
  assert.deepEqual(await once(child, "close"), [0, null]);
});
