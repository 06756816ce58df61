/** Runs etcdctl and bulk-loads keys, in the same way for both servers. */
import type { Cluster } from "../test/harness/cluster.ts";
import { goTools } from "../test/harness/go-tools.ts";
import { minimalEnv, runCommand } from "../test/harness/run-command.ts";
import { asBackground } from "./scheduling.ts";
import { type Load, runLoad } from "./load.ts";
import { settle } from "./measure.ts";
import { runLoadOn, type Target } from "./target.ts";

/** A physical compaction under load takes minutes, and that duration is a result. */
const COMMAND_TIMEOUT_S = 900;
const PUTS_PER_TXN = 100;
export const KEY_BYTES = 16;

/** Runs etcdctl as a background process (see scheduling.ts). Throws an error with its stderr if it fails. */
export async function backgroundEtcdctl(endpoints: string, ...args: string[]): Promise<string> {
  const tools = await goTools("etcdctl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const flags = [`--endpoints=${endpoints}`, `--command-timeout=${COMMAND_TIMEOUT_S}s`];
  const [program = "", ...argv] = asBackground([tools.path.etcdctl, ...flags, ...args]);
  const options = { env: minimalEnv(), timeoutMs: (COMMAND_TIMEOUT_S + 60) * 1000 };
  const result = await runCommand(program, argv, options);
  if (result.code !== 0) throw new Error(`${program} ${argv.join(" ")}: ${result.stderr}`);
  return result.stdout;
}

export interface FillOptions {
  readonly keys: number;
  /** Total number of puts. With more puts than keys, each key is written several times. */
  readonly puts: number;
  readonly valueBytes: number;
}

/** Writes the keys in transactions of 100 puts each. The keys match those of `benchmark put`. */
export async function fill(
  cluster: Cluster,
  { keys, puts, valueBytes }: FillOptions,
  tlsFlags?: readonly string[],
): Promise<void> {
  const load: Load = {
    tool: "benchmark",
    conns: 10,
    clients: 50,
    args: (total) => [
      "txn-put",
      `--txn-ops=${PUTS_PER_TXN}`,
      `--key-space-size=${keys}`,
      `--key-size=${KEY_BYTES}`,
      `--val-size=${valueBytes}`,
      `--total=${total}`,
    ],
  };
  await runLoad(load, cluster.endpoints, Math.ceil(puts / PUTS_PER_TXN), tlsFlags);
}

/** The content of the values that `load` generates: a repeated pattern, random bytes, or Kubernetes-like objects. */
export type ValueContent = "pattern" | "random" | "json";
/** The value size that selects `load`'s distribution of sizes. */
export const MIXED_SIZES = 0;

/** Puts the keys that `load list`, `load mix` and `load overwrite` use, and waits for the resulting background work. */
export async function fillListedKeys(
  target: Target,
  keys: number,
  valueBytes: number,
  content: ValueContent,
): Promise<void> {
  const args = () => [
    "fill",
    `--keys=${keys}`,
    `--value-bytes=${valueBytes}`,
    `--values=${content}`,
  ];
  await runLoadOn(target, { tool: "load", conns: 1, clients: 200, args }, keys);
  await settle(target.cluster);
}
