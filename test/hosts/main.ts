/**
 * Runs a scenario on hosts in network namespaces. Needs Linux, root and iproute2. `failover` and `faults` also need
 * nftables, and `faults` libfaketime for clock jumps. `faults` and `progress` need /dev/net/tun.
 *
 * Usage: `pnpm test hosts lifecycle`, `pnpm test hosts progress [--seed N] [--rounds N] [--leases N]`,
 * `pnpm test hosts failover [--seed N] [--rounds N]`, which has 100 rounds of one fault by default, or
 * `pnpm test hosts faults [--seed N] [--rounds N] [--minutes N] [--action NAME,...] [--fault NAME,...] [--verbose]`
 *
 * By default, `faults` has enough rounds to draw every selected action and fault. No round starts after
 * `--minutes`, and `--dry-run` only prints the rounds.
 *
 * In `faults` and `progress`, the seed draws each link between two hosts. `--link MS,MBITS[,JITTER_MS[,LOSS_PERCENT]]`
 * gives all links that round-trip time, bandwidth, jitter and loss instead, also in `lifecycle`.
 */
import { spawnSync } from "node:child_process";
import { parseArgs } from "node:util";
import { bundlePrograms } from "../harness/bundled-programs.ts";
import { netnsSkipReason, UNSHARE_FLAGS } from "../harness/netns.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { LAST_RELEASE } from "../upgrade/releases.ts";
import { CLOCK_JUMPS, findFaketime } from "./clock-jumps.ts";
import { runFailover } from "./failover.ts";
import { runFaults } from "./faults.ts";
import { runLifecycle } from "./lifecycle.ts";
import { type LinkProfile, parseProfile } from "./link-profile.ts";
import { createBridge } from "./network.ts";
import { runProgress } from "./progress.ts";
import { ACTIONS, describeDraw, drawRounds, FAULTS } from "./schedule.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    isolated: { type: "boolean", default: false },
    seed: { type: "string", default: "1" },
    rounds: { type: "string" },
    minutes: { type: "string", default: "Infinity" },
    action: { type: "string", multiple: true },
    fault: { type: "string", multiple: true },
    leases: { type: "string" },
    link: { type: "string" },
    "dry-run": { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
  },
});

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

function select(option: "action" | "fault", table: object): string[] {
  const known = Object.keys(table);
  const names = values[option]?.flatMap((list) => list.split(",")) ?? known;
  if (names.every((name) => known.includes(name))) return names;
  return fail(`--${option} must be one of: ${known.join(", ")}`);
}

function log(line: string): void {
  console.log(`${process.uptime().toFixed(0).padStart(4)}s ${line}`);
}

/** In namespaces of its own, the scenario reaches no other network and leaves no process or mount behind. */
async function isolate(): Promise<void> {
  if (values.isolated) return createBridge();
  const reason = await netnsSkipReason();
  if (reason !== false) fail(`skipped: ${reason}`);
  process.env["KVORUM_TEST_PROGRAMS"] ??= await bundlePrograms();
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1), "--isolated"];
  process.exit(spawnSync("unshare", [...UNSHARE_FLAGS, ...self], { stdio: "inherit" }).status ?? 1);
}

function readRun(defaultRounds: number): {
  seed: number;
  rounds: number;
  link: LinkProfile | undefined;
} {
  const seed = Number(values.seed);
  const rounds = Number(values.rounds ?? defaultRounds);
  if (!Number.isInteger(seed) || !Number.isInteger(rounds) || rounds < 1) {
    fail("--seed must be an integer, and --rounds a positive integer");
  }
  return { seed, rounds, link: readLink() };
}

function readLink(): LinkProfile | undefined {
  if (values.link === undefined) return undefined;
  return parseProfile(values.link) ?? fail("--link must be MS,MBITS[,JITTER_MS[,LOSS_PERCENT]]");
}

async function progress(): Promise<void> {
  const options = readRun(1);
  if (!/^\d+$/.test(values.leases ?? "0")) fail("--leases must be a non-negative integer");
  const leases = values.leases === undefined ? undefined : Number(values.leases);
  await isolate();
  await runProgress({ ...options, leases }, log);
}

function requireNftables(): void {
  if (spawnSync("nft", ["--version"]).status !== 0) fail("skipped: nftables is not installed");
}

async function failover(): Promise<void> {
  const { seed, rounds, link } = readRun(100);
  if (link !== undefined) fail("failover takes no --link");
  requireNftables();
  await isolate();
  await runFailover(seed, rounds, log);
}

async function faults(): Promise<void> {
  const [actions, faults] = [select("action", ACTIONS), select("fault", FAULTS)];
  const { seed, rounds, link } = readRun(Math.max(actions.length, faults.length));
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) fail("--minutes must be a positive number");
  const drawn = drawRounds({ seed, rounds, actions, faults });
  if (values["dry-run"]) return console.log(drawn.map(describeDraw).join("\n"));
  requireNftables();
  // The first call may have to install packages, so it comes before the isolation.
  const isUpgraded = drawn.some(({ action }) => action === "upgrade");
  const build = isUpgraded ? await releasedBuild(LAST_RELEASE) : undefined;
  await isolate();
  const skipped: string[] = [];
  const draws = drawn.filter((draw) => {
    const lacksLibrary = draw.faults[0]! in CLOCK_JUMPS && findFaketime() === undefined;
    const lacksRelease = draw.action === "upgrade" && build!.skip;
    const reason = lacksLibrary ? "libfaketime is not installed" : lacksRelease;
    if (reason !== false) skipped.push(`skipped: ${describeDraw(draw)}: ${reason}`);
    return reason === false;
  });
  if (draws.length === 0) fail(skipped.join("\n"));
  const released = build?.skip === false ? build.command : undefined;
  try {
    await runFaults({ seed, draws, minutes, released, link, isVerbose: values.verbose }, log);
  } finally {
    skipped.forEach(log);
  }
}

const scenarios = new Map([
  ["lifecycle", () => isolate().then(() => runLifecycle(log, readLink()))],
  ["failover", failover],
  ["faults", faults],
  ["progress", progress],
]);
const scenario = scenarios.get(positionals[0] ?? "");
if (scenario === undefined) fail(`name a scenario: ${[...scenarios.keys()].join(", ")}`);
await scenario();
process.exit(0);
