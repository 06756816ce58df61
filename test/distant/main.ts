/**
 * Adds and replaces members, and saves and restores a snapshot, over slow links with default timeouts, mTLS and a writer.
 * Needs Linux, root, iproute2, /dev/net/tun, and free disk space of 20 times the data.
 *
 * Usage: `pnpm test distant [--mib N] [--link MS,MBITS[,JITTER_MS[,LOSS_PERCENT]]]`
 */
import { spawnSync } from "node:child_process";
import { parseArgs } from "node:util";
import { bundlePrograms } from "../harness/bundled-programs.ts";
import { netnsSkipReason, UNSHARE_FLAGS } from "../harness/netns.ts";
import { parseProfile } from "../hosts/link-profile.ts";
import { createBridge } from "../hosts/network.ts";
import { runScenario } from "./scenario.ts";

const { values } = parseArgs({
  options: {
    isolated: { type: "boolean", default: false },
    mib: { type: "string", default: "1024" },
    link: { type: "string", default: "150,100" },
  },
});

const [mib, link] = [Number(values.mib), parseProfile(values.link)];
if (!(mib > 0) || link === undefined) {
  console.error("--mib must be positive, and --link must be MS,MBITS[,JITTER_MS[,LOSS_PERCENT]]");
  process.exit(2);
}
if (values.isolated) {
  await createBridge();
  await runScenario(mib, link);
  process.exit(0);
}
const skipReason = await netnsSkipReason();
if (skipReason !== false) {
  console.error(`skipped: ${skipReason}`);
  process.exit(2);
}
process.env["KVORUM_TEST_PROGRAMS"] ??= await bundlePrograms();
const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1), "--isolated"];
const { status } = spawnSync("unshare", [...UNSHARE_FLAGS, ...command], { stdio: "inherit" });
process.exit(status ?? 1);
