/**
 * Compares kvorumctl with the real etcdctl. Both run the same sequence of commands, each against its own
 * cluster. Output and exit codes must match.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { temporaryFolder } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { CAUSE_LINES, type Ctl, type CtlName, openCtl } from "../harness/ctl.ts";
import { helpStructure } from "../harness/help-structure.ts";
import {
  bareEnvironment,
  runCommand,
  type RunOptions,
  type RunResult,
} from "../harness/run-command.ts";

export interface Step {
  /** The command line. `{lease}` and `{member}` are replaced by IDs captured in earlier steps. */
  readonly args: readonly string[];
  readonly input?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly pty?: boolean;
  /** Omits the harness's --endpoints flag. */
  readonly bare?: boolean;
  /** Runs the command in the side's own directory, which holds the files of earlier steps. */
  readonly inFolder?: boolean;
  /** Captures parts of the output by name for later steps: the first group of each regular expression. */
  readonly learn?: Readonly<Record<string, RegExp>>;
  /** Sorts the lines before comparing, because their order depends on IDs. */
  readonly sorted?: boolean;
  /** Additional replacements that mask irrelevant differences. */
  readonly same?: readonly (readonly [RegExp, string])[];
}

/** One of the two CLIs, with its cluster and the IDs captured from it. */
interface Side {
  readonly cluster: Cluster;
  readonly ctl: Ctl;
  readonly known: Map<string, string>;
  readonly folder: string;
}

type Sides = readonly [ours: Side, theirs: Side];

const ID_DIGITS = 16;
const hex = (id: string): string => BigInt(id).toString(16);

function substitute(text: string, known: ReadonlyMap<string, string>): string {
  return text.replaceAll(/\{(\w+)\}/g, (whole, name: string) => known.get(name) ?? whole);
}

/** Log lines from the Go client that duplicate the error line. */
const RETRY_LOG = /^\{"level":"warn",.*"retrying of unary invoker failed".*\}\r?\n/gm;
const STANDARD: readonly (readonly [RegExp, string])[] = [
  [RETRY_LOG, ""],
  [CAUSE_LINES, ""],
  [/etcdctl/g, "kvorumctl"],
  [/ETCDCTL/g, "ETCDCTL"],
  [/took(:?"?[ :="]*)[\d.hmnµs]+/g, "took$1DURATION"],
  [/"Took" : [\d.hmnµs]+/g, '"Took" : DURATION'],
  [/"ts":"[^"]*"/g, '"ts":"TIME"'],
  [/"(?:caller|stacktrace|logger)":"[^"]*",?/g, ""],
  [/,\}/g, "}"],
];

function normalise(text: string, side: Side, step: Step): string {
  let normal = helpStructure(text);
  for (const [name, value] of side.known) normal = normal.replaceAll(value, `{${name}}`);
  for (const [pattern, replacement] of [...STANDARD, ...(step.same ?? [])]) {
    normal = normal.replace(pattern, replacement);
  }
  return step.sorted === true ? normal.split("\n").toSorted().join("\n") : normal;
}

async function runStep(side: Side, step: Step): Promise<RunResult> {
  const args = step.args.map((argument) => substitute(argument, side.known));
  const env = Object.fromEntries(
    Object.entries(step.env ?? {}).map(([name, value]) => [
      name,
      substitute(value ?? "", side.known),
    ]),
  );
  const options: RunOptions = {
    env,
    ...(step.input === undefined ? {} : { input: substitute(step.input, side.known) }),
    ...(step.pty === undefined ? {} : { pty: step.pty }),
    ...(step.inFolder === true && { cwd: side.folder }),
  };
  const [program = "", ...before] = side.ctl.command;
  const result = await (step.bare === true
    ? runCommand(program, [...before, ...args], { ...options, env: bareEnvironment(env) })
    : side.ctl.run(args, options));
  for (const [name, pattern] of Object.entries(step.learn ?? {})) {
    const value = pattern.exec(result.stdout)?.[1];
    assert(value !== undefined, `${args.join(" ")} did not print ${name}: ${result.stdout}`);
    side.known.set(name, value);
  }
  return result;
}

/**
 * Starts a cluster whose IDs all have 16 hex digits, so that table columns have the same width. One cluster
 * in eight has a shorter ID.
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
  const ctl = opened.ctl.at(cluster.endpoints);
  const known = new Map<string, string>();
  const first = cluster.member(0);
  const { id } = await cluster.statusOf(first);
  known.set("endpoint", first.endpoint);
  known.set("peer", `127.0.0.1:${first.peerPort}`);
  known.set("memberDec", id);
  known.set("member", hex(id));
  const list = await ctl.run(["member", "list", "-w", "json"]);
  const clusterId = /"cluster_id":(\d+)/.exec(list.stdout)?.[1] ?? "";
  known.set("clusterDec", clusterId);
  known.set("cluster", hex(clusterId));
  return { cluster, ctl, known, folder: temporaryFolder(`ctl-${name}`) };
}

export interface Needs {
  /** A command that fails if the server lacks the feature under test. Its error becomes the skip reason. */
  readonly needs?: readonly string[];
}

const commandLine = ({ env = {}, args }: Step): string =>
  [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...args].join(" ");

function assertAlike(actual: RunResult, expected: RunResult, [ours, theirs]: Sides, step: Step) {
  if (step.args.includes("protobuf")) {
    // The IDs in the message are binary, so only compare whether there is output.
    assert.equal(actual.stdout === "", expected.stdout === "");
  } else {
    const stdout = normalise(expected.stdout, theirs, step);
    assert.equal(normalise(actual.stdout, ours, step), stdout);
  }
  const stderr = normalise(expected.stderr, theirs, step);
  assert.equal(normalise(actual.stderr, ours, step), stderr);
  assert.equal(actual.code, expected.code);
}

/** Runs the steps with both CLIs as one test. */
export function compare(title: string, steps: readonly Step[], { needs }: Needs = {}): void {
  test(title, async (t) => {
    const [ours, theirs] = await Promise.all([openSide("kvorumctl"), openSide("etcdctl")]);
    if (typeof ours === "string" || typeof theirs === "string") {
      t.skip(typeof theirs === "string" ? theirs : "nothing to compare with");
      return;
    }
    t.after(() => Promise.all([ours.cluster.dispose(), theirs.cluster.dispose()]));
    const probe = needs === undefined ? undefined : await ours.ctl.run(needs);
    if (probe !== undefined && probe.code !== 0) {
      t.skip(probe.stderr.trim());
      return;
    }
    for (const step of steps) {
      const [actual, expected] = await Promise.all([runStep(ours, step), runStep(theirs, step)]);
      await t.test(commandLine(step), () => assertAlike(actual, expected, [ours, theirs], step));
    }
  });
}
