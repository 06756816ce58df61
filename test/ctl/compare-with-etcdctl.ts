/**
 * Compares kvorumctl, under the name etcdctl, with the real one. Both run the same sequence of commands, each against
 * its own cluster. Output and exit codes must match.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { dropInEtcdctl } from "../golden/programs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { CAUSE_LINES, Ctl, type CtlName, openCtl } from "../harness/ctl.ts";
import { toHelpStructure } from "../harness/help-structure.ts";
import { minimalEnv, runCommand, type RunOptions, type RunResult } from "../harness/run-command.ts";

export interface Step {
  /** The arguments. Placeholders such as `{lease}` and `{member}` are replaced by captured values. */
  readonly args: readonly string[];
  readonly input?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly pty?: boolean;
  readonly omitEndpoints?: boolean;
  /** Runs the command in this CLI's working directory, which holds the files written by earlier steps. */
  readonly inWorkDir?: boolean;
  /** Maps placeholder names to patterns. Each pattern's first group in stdout is saved for later steps. */
  readonly capture?: Readonly<Record<string, RegExp>>;
  /** Sorts the lines before comparing, because their order depends on IDs. */
  readonly sorted?: boolean;
  /** Additional replacements that mask irrelevant differences. */
  readonly masks?: readonly (readonly [RegExp, string])[];
}

/** One of the two CLIs, with its cluster and the IDs captured from it. */
interface Side {
  readonly cluster: Cluster;
  readonly ctl: Ctl;
  readonly captured: Map<string, string>;
  readonly workDir: string;
}

type Sides = readonly [ours: Side, theirs: Side];

const ID_DIGITS = 16;
const hex = (id: string): string => BigInt(id).toString(16);

function substitute(text: string, captured: ReadonlyMap<string, string>): string {
  return text.replaceAll(/\{(\w+)\}/g, (match, name: string) => captured.get(name) ?? match);
}

/** Log lines from the Go client that duplicate the error line. */
const RETRY_LOG = /^\{"level":"warn",.*"retrying of unary invoker failed".*\}\r?\n/gm;
const COMMON_MASKS: readonly (readonly [RegExp, string])[] = [
  [RETRY_LOG, ""],
  [CAUSE_LINES, ""],
  [/etcdctl/g, "kvorumctl"],
  [/took(:?"?[ :="]*)[\d.hmnµs]+/g, "took$1DURATION"],
  [/"Took" : [\d.hmnµs]+/g, '"Took" : DURATION'],
  [/"ts":"[^"]*"/g, '"ts":"TIME"'],
  [/"(?:caller|stacktrace|logger)":"[^"]*",?/g, ""],
  [/,\}/g, "}"],
];

function normalize(text: string, side: Side, step: Step): string {
  let normalized = toHelpStructure(text);
  for (const [name, value] of side.captured) normalized = normalized.replaceAll(value, `{${name}}`);
  for (const [pattern, replacement] of [...COMMON_MASKS, ...(step.masks ?? [])]) {
    normalized = normalized.replace(pattern, replacement);
  }
  return step.sorted === true ? normalized.split("\n").toSorted().join("\n") : normalized;
}

async function runStep(side: Side, step: Step): Promise<RunResult> {
  const args = step.args.map((argument) => substitute(argument, side.captured));
  const env = Object.fromEntries(
    Object.entries(step.env ?? {}).map(([name, value]) => [
      name,
      substitute(value ?? "", side.captured),
    ]),
  );
  const options: RunOptions = {
    env,
    ...(step.input === undefined ? {} : { input: substitute(step.input, side.captured) }),
    ...(step.pty === undefined ? {} : { pty: step.pty }),
    ...(step.inWorkDir === true && { cwd: side.workDir }),
  };
  const [program = "", ...baseArgs] = side.ctl.command;
  const result = await (step.omitEndpoints === true
    ? runCommand(program, [...baseArgs, ...args], { ...options, env: minimalEnv(env) })
    : side.ctl.run(args, options));
  for (const [name, pattern] of Object.entries(step.capture ?? {})) {
    const value = pattern.exec(result.stdout)?.[1];
    assert(value !== undefined, `${args.join(" ")} did not print ${name}: ${result.stdout}`);
    side.captured.set(name, value);
  }
  return result;
}

/**
 * Starts a cluster whose member and cluster IDs have 16 hex digits, so that table widths match. About one cluster in
 * eight has a shorter ID and is discarded.
 */
async function startCluster(): Promise<Cluster> {
  for (;;) {
    const cluster = await Cluster.start({ size: 1 });
    const { header } = await cluster.clientOf(cluster.member(0)).maintenance.status();
    const ids = [header.member_id, header.cluster_id];
    if (ids.every((id) => hex(id).length === ID_DIGITS)) return cluster;
    await cluster.dispose();
  }
}

async function openSide(name: CtlName): Promise<Side | string> {
  const opened = await openCtl(name, "");
  if (opened.skip !== false) return opened.skip;
  const cluster = await startCluster();
  const ctl = new Ctl(
    name,
    name === "kvorumctl" ? dropInEtcdctl() : opened.ctl.command,
    cluster.endpoints,
  );
  const captured = new Map<string, string>();
  const first = cluster.member(0);
  const { id } = await cluster.statusOf(first);
  captured.set("endpoint", first.endpoint);
  captured.set("peer", `127.0.0.1:${first.peerPort}`);
  captured.set("memberDec", id);
  captured.set("member", hex(id));
  const list = await ctl.run(["member", "list", "-w", "json"]);
  const clusterId = /"cluster_id":(\d+)/.exec(list.stdout)?.[1] ?? "";
  captured.set("clusterDec", clusterId);
  captured.set("cluster", hex(clusterId));
  return { cluster, ctl, captured, workDir: makeTempDir(`ctl-${name}`) };
}

export interface CompareOptions {
  /** A command that fails if the server lacks the feature under test. Its error becomes the skip reason. */
  readonly requires?: readonly string[];
}

const formatCommandLine = ({ env = {}, args }: Step): string =>
  [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...args].join(" ");

function assertSameResult(
  actual: RunResult,
  expected: RunResult,
  [ours, theirs]: Sides,
  step: Step,
) {
  if (step.args.includes("protobuf")) {
    // The IDs in the message are binary, so only compare whether there is output.
    assert.equal(actual.stdout === "", expected.stdout === "");
  } else {
    const stdout = normalize(expected.stdout, theirs, step);
    assert.equal(normalize(actual.stdout, ours, step), stdout);
  }
  const stderr = normalize(expected.stderr, theirs, step);
  assert.equal(normalize(actual.stderr, ours, step), stderr);
  assert.equal(actual.code, expected.code);
}

/** Runs the steps with both CLIs as one test. */
export function compare(
  title: string,
  steps: readonly Step[],
  { requires }: CompareOptions = {},
): void {
  test(title, async (t) => {
    const [ours, theirs] = await Promise.all([openSide("kvorumctl"), openSide("etcdctl")]);
    if (typeof ours === "string" || typeof theirs === "string") {
      t.skip(typeof theirs === "string" ? theirs : "kvorumctl is unavailable");
      return;
    }
    t.after(() => Promise.all([ours.cluster.dispose(), theirs.cluster.dispose()]));
    const probe = requires === undefined ? undefined : await ours.ctl.run(requires);
    if (probe !== undefined && probe.code !== 0) {
      t.skip(probe.stderr.trim());
      return;
    }
    for (const step of steps) {
      const [actual, expected] = await Promise.all([runStep(ours, step), runStep(theirs, step)]);
      await t.test(formatCommandLine(step), () =>
        assertSameResult(actual, expected, [ours, theirs], step),
      );
    }
  });
}
