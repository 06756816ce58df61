/**
 * Runs rows of the noisy-client benchmark in other shapes and sizes, without saving or publishing them:
 * `pnpm bench noisy [ROW...] [options]`. The default is every row, as `pnpm bench` measures it.
 *
 *   --server                 only `etcd` or `kvorum`
 *   --seconds, --runs        the duration of a row, and the number of runs
 *   --keys, --value-bytes    the size of the store
 *   --clients, --conns       the noisy client's requests in flight, and its connections
 *   --ranges, --range-keys   the ranges or comparisons in a transaction, and the keys in each
 *   --noise-via              where the noisy client connects: `leader`, `follower` or `all`
 *   --victim-via             where the victim connects: `leader` or `follower`
 */
import { parseArgs } from "node:util";
import { SERVER_KINDS } from "../benchmark.ts";
import { parseCount } from "../parse-count.ts";
import { terminalTable } from "../report.ts";
import { ROUTES } from "./loaded-cluster.ts";
import { measureNoises, type NoisePlan, PUBLISHED_PLAN } from "./measure-noises.ts";
import { type Noise, NOISES } from "./noises.ts";

const ROWS = ["quiet", ...NOISES.map(({ name }) => name)];
const TEXT = { type: "string" } as const;

function choose<T extends string>(label: string, text: string, choices: readonly T[]): T {
  const choice = choices.find((each) => each === text);
  if (choice === undefined) {
    throw new Error(`${label} is "${text}", expected one of ${choices.join(", ")}`);
  }
  return choice;
}

function parsePlan(): NoisePlan {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      server: TEXT,
      seconds: TEXT,
      runs: TEXT,
      keys: TEXT,
      "value-bytes": TEXT,
      clients: TEXT,
      conns: TEXT,
      ranges: TEXT,
      "range-keys": TEXT,
      "noise-via": { ...TEXT, default: PUBLISHED_PLAN.noiseRoute },
      "victim-via": { ...TEXT, default: PUBLISHED_PLAN.victimRoute },
    },
  });
  const count = (option: keyof typeof values) => parseCount(option, values[option]);
  const reshape = ({ shape, ...noise }: Noise): Noise => ({
    ...noise,
    shape: {
      clients: count("clients") ?? shape.clients,
      conns: count("conns"),
      ranges: count("ranges") ?? shape.ranges,
      rangeKeys: count("range-keys") ?? shape.rangeKeys,
    },
  });
  const rows =
    positionals.length === 0 ? ROWS : positionals.map((row) => choose("the row", row, ROWS));
  return {
    runs: count("runs") ?? PUBLISHED_PLAN.runs,
    seconds: count("seconds") ?? PUBLISHED_PLAN.seconds,
    keys: count("keys") ?? PUBLISHED_PLAN.keys,
    valueBytes: count("value-bytes") ?? PUBLISHED_PLAN.valueBytes,
    kinds:
      values.server === undefined
        ? SERVER_KINDS
        : [choose("--server", values.server, SERVER_KINDS)],
    noises: PUBLISHED_PLAN.noises
      .filter((noise) => rows.includes(noise?.name ?? "quiet"))
      .map((noise) => noise && reshape(noise)),
    noiseRoute: choose("--noise-via", values["noise-via"], ROUTES),
    victimRoute: choose("--victim-via", values["victim-via"], ["leader", "follower"]),
  };
}

let plan: NoisePlan;
try {
  plan = parsePlan();
} catch (error) {
  console.error((error as Error).message);
  process.exit(2);
}
console.log(terminalTable([{ metrics: await measureNoises(plan) }]));
process.exit(0);
