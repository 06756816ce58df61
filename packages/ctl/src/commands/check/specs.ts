import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";

const group = "Utility commands";
const LOADS = ["small", "medium", "large", "xLarge"];

const CLEANUP_FLAGS: readonly FlagSpec[] = [
  { name: "auto-compact", kind: "bool", usage: "compact to the latest revision after the check" },
  { name: "auto-defrag", kind: "bool", usage: "defragment after the check" },
];

const perf: CommandDeclaration = {
  use: "perf [options]",
  short: "Measure write throughput and latency against pass/fail thresholds",
  flags: [
    {
      name: "load",
      kind: "string",
      default: "s",
      usage: "workload size, which sets the client count and target throughput: s, m, l or xl",
      choices: LOADS,
    },
    {
      name: "prefix",
      kind: "string",
      default: "/etcdctl-check-perf/",
      usage: "prefix for the temporary test keys",
    },
    ...CLEANUP_FLAGS,
  ],
  load: async () => (await import("./perf.ts")).checkPerf,
};

const datascale: CommandDeclaration = {
  use: "datascale [options]",
  short: "Measure how much memory a member needs for a data set",
  long: `Write a test data set and measure how much a member's memory usage grows. Only the first of --endpoints is
measured.`,
  flags: [
    {
      name: "load",
      kind: "string",
      default: "s",
      usage: "data set size: s, m, l or xl",
      choices: LOADS,
    },
    {
      name: "prefix",
      kind: "string",
      default: "/etcdctl-check-datascale/",
      usage: "prefix for the temporary test keys",
    },
    ...CLEANUP_FLAGS,
  ],
  load: async () => (await import("./datascale.ts")).checkDatascale,
};

export const check: CommandDeclaration = {
  use: "check <subcommand>",
  short: "Run load tests against a cluster",
  group,
  commands: [perf, datascale],
};
