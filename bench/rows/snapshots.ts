/** Measures the snapshot commands and the addition of a member, with mTLS and each server's own tools. */
import { createHash } from "node:crypto";
import { closeSync, openSync, readSync, rmSync } from "node:fs";
import { join } from "node:path";
import { bundlePrograms } from "../../test/harness/bundled-programs.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { minimalEnv, runCommand } from "../../test/harness/run-command.ts";
import { launcher, type ServerKind } from "../../test/harness/server-kind.ts";
import type { Benchmark, Goal, Metric, RunConfig } from "../benchmark.ts";
import { settle } from "../measure.ts";
import { fill } from "../setup.ts";
import { startSecureMember, type Target, withTargets } from "../target.ts";

const TIMEOUT_MS = 1_800_000;
const QUOTA = { "quota-backend-bytes": String(64 * 1024 ** 3) };

interface Server extends Target {
  /** The command lines of the online and the offline tool. */
  readonly ctl: readonly string[];
  readonly util: readonly string[];
  readonly restoreFlags: readonly string[];
}

type Round = Record<"save" | "restore" | "add" | "status" | "statusPerHash", number>;

async function start(
  kind: ServerKind,
  flags: Readonly<Record<string, string>> = {},
): Promise<Server> {
  const tools = await goTools("etcdctl", "etcdutl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const { cluster, tlsFlags } = await startSecureMember(kind, { ...QUOTA, ...flags });
  // In a checkout, kvorumctl would run the compiler's output, which starts more slowly than a release.
  const ctl =
    kind === "etcd" ? [tools.path.etcdctl] : launcher("kvorumctl", await bundlePrograms());
  return {
    cluster,
    tlsFlags,
    ctl: [...ctl, ...tlsFlags, `--endpoints=https://${cluster.endpoints}`],
    util: kind === "etcd" ? [tools.path.etcdutl] : ctl,
    restoreFlags: Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
  };
}

async function run(
  [program = "", ...first]: readonly string[],
  ...args: string[]
): Promise<string> {
  const options = { env: minimalEnv(), timeoutMs: TIMEOUT_MS };
  const { code, stdout, stderr } = await runCommand(program, [...first, ...args], options);
  if (code !== 0) throw new Error(`${args.join(" ")}: ${stderr}`);
  return stdout;
}

async function secondsOf(action: () => unknown): Promise<number> {
  const startMs = performance.now();
  await action();
  return (performance.now() - startMs) / 1000;
}

function hashFile(path: string): Buffer {
  const [fd, hash, buffer] = [openSync(path, "r"), createHash("sha256"), Buffer.alloc(1024 ** 2)];
  for (let count = readSync(fd, buffer); count > 0; count = readSync(fd, buffer)) {
    hash.update(buffer.subarray(0, count));
  }
  closeSync(fd);
  return hash.digest();
}

/** Resolves to the seconds from `member add` until the learner serves. Removes the learner afterward. */
async function measureAdd({ cluster, ctl }: Server): Promise<number> {
  const joiner = await cluster.newMember("joiner");
  const { flags } = joiner;
  flags["initial-cluster-state"] = "existing";
  flags["initial-cluster"] = cluster.members
    .map(({ name, peerUrl }) => `${name}=${peerUrl}`)
    .join();
  for (const [flag, value] of Object.entries(flags)) {
    flags[flag] = value.replaceAll("http:", "https:");
  }
  const peerUrls = `--peer-urls=${flags["listen-peer-urls"]}`;
  let output = "";
  const seconds = await secondsOf(async () => {
    output = await run(ctl, "member", "add", joiner.name, "--learner", peerUrls);
    joiner.spawn();
    await joiner.ready(TIMEOUT_MS);
  });
  await joiner.kill();
  await run(ctl, "member", "remove", /Member +([0-9a-f]+) added/.exec(output)?.[1] ?? "");
  cluster.members.pop()?.wipe();
  return seconds;
}

async function measureRound(server: Server): Promise<Round> {
  const { cluster, ctl, util, restoreFlags } = server;
  const [file, dataDir] = [join(cluster.dir, "backup.db"), join(cluster.dir, "restored")];
  const save = await secondsOf(() => run(ctl, "snapshot", "save", file));
  const hash = await secondsOf(() => hashFile(file));
  const status = await secondsOf(() => run(util, "snapshot", "status", file));
  const restore = await secondsOf(() =>
    run(util, "snapshot", "restore", file, `--data-dir=${dataDir}`, ...restoreFlags),
  );
  for (const path of [file, dataDir]) rmSync(path, { recursive: true });
  return { save, restore, status, statusPerHash: status / hash, add: await measureAdd(server) };
}

async function measure(
  servers: readonly Server[],
  { runs, keys = 300_000, valueBytes = 3000 }: RunConfig,
): Promise<Metric[]> {
  for (const { cluster, tlsFlags } of servers) {
    await fill(cluster, { keys, puts: keys, valueBytes }, tlsFlags);
    await settle(cluster);
  }
  const rounds = servers.map((): Round[] => []);
  for (let round = 0; round < runs; round++) {
    for (const [position, server] of servers.entries()) {
      rounds[position]!.push(await measureRound(server));
    }
  }
  const toMetric = (field: keyof Round, title: string, goals: Goal[], unit = "s"): Metric => {
    const [etcd = [], kvorum = [], rocksdb] = rounds.map((ofServer) =>
      ofServer.map((round) => ({ value: round[field] })),
    );
    return { title, unit, goals, samples: { etcd, kvorum }, rocksdb };
  };
  const size = `${keys.toLocaleString("en-US")} keys × ${valueBytes} B`;
  const hashGoal: Goal = { of: "value", atMost: 1.25, comparedWith: "unit" };
  return [
    toMetric("save", `${size}: snapshot save`, [{ of: "value", atMost: 0.6 }]),
    toMetric("restore", "… snapshot restore", [{ of: "value", atMost: 1 }]),
    toMetric("add", `${size}: member add, until the member serves`, [{ of: "value", atMost: 1 }]),
    toMetric("status", "… snapshot status", []),
    toMetric("statusPerHash", "… snapshot status ÷ one SHA-256 pass", [hashGoal], ""),
  ];
}

export const snapshotsBenchmark: Benchmark = {
  name: "snapshots",
  isSlow: true,
  needsEtcd: true,
  fullConfig: { runs: 3, seconds: 0 },
  run: (config) => withTargets(start, (servers) => measure(servers, config), start),
};
