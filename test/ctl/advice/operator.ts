/** An operator who knows only what kvorumctl prints, and pastes its commands into a shell. */
import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { randomUUID } from "node:crypto";
import { Cluster } from "../../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../../harness/ctl.ts";
import type { Member } from "../../harness/member.ts";
import { runCommand, type RunResult } from "../../harness/run-command.ts";
import { launcher } from "../../harness/server-kind.ts";
import { waitFor } from "../../harness/wait-for.ts";
import type { Report } from "../doctor-helpers.ts";
import { Bystander } from "./bystander.ts";

export const WAIT = { timeoutMs: 90_000, intervalMs: 500 };

/** Undoes the wrapping of prose. */
export const unwrap = (output: string): string => output.replace(/\s+/g, " ");

/** Returns the first printed command that begins with `start`. */
function findLine(output: string, start: string): string {
  const line = output
    .replaceAll("\\\n", "")
    .split("\n")
    .find((text) => text.includes(start));
  assert.ok(line !== undefined, `no "${start}" in:\n${output}`);
  return line.slice(line.indexOf(start));
}

/** Returns the words of such a command, as a shell splits them. */
export async function findCommand(output: string, start: string): Promise<string[]> {
  const { stdout } = await runCommand("sh", ["-c", `printf '%s\\n' ${findLine(output, start)}`]);
  return stdout.trimEnd().split("\n");
}

/** Resolves to the output of a command once it exits with 7 and reports `finding`. */
export function waitForFinding(ctl: Ctl, finding: RegExp, command = "status"): Promise<string> {
  const read = async (): Promise<string> => {
    const { code, stdout, stderr } = await ctl.run(command.split(" "), WAIT);
    assert.ok(code === 7 && finding.test(unwrap(stdout)), `exit ${code}\n${stdout}${stderr}`);
    return stdout;
  };
  return waitFor(read, `${command} to report ${finding}`, WAIT);
}

/** Resolves once `doctor` has no finding of these checks. */
export async function waitUntilCleared(ctl: Ctl, ...checks: string[]): Promise<void> {
  const read = async (): Promise<true> => {
    const { stdout } = await ctl.run(["doctor", "-o", "json"], WAIT);
    const { findings } = JSON.parse(stdout) as Report;
    assert.deepEqual(
      findings.filter(({ check }) => checks.includes(check)),
      [],
    );
    return true;
  };
  await waitFor(read, `the end of ${checks.join(" and ")}`, WAIT);
}

export class Operator {
  readonly cluster: Cluster;
  readonly bystander: Bystander;
  readonly autoJoin: boolean;
  readonly #values: string[] = [];

  private constructor(cluster: Cluster, bystander: Bystander, autoJoin: boolean) {
    this.bystander = bystander;
    this.cluster = cluster;
    this.autoJoin = autoJoin;
  }

  static async start(
    autoJoin: boolean,
    prepare?: (cluster: Cluster) => Promise<void>,
  ): Promise<Operator> {
    const flags = { "auto-join": String(autoJoin) };
    const cluster = await Cluster.create({ size: 3, kind: "kvorum", flags });
    await prepare?.(cluster);
    for (const member of cluster.members) member.spawn();
    await Promise.all(cluster.members.map((member) => member.ready(WAIT.timeoutMs)));
    const operator = new Operator(cluster, await Bystander.start(), autoJoin);
    await operator.#write();
    return operator;
  }

  /** The tests leave the first member in the cluster. */
  get ctl(): Ctl {
    return kvorumctl(this.cluster.member(0).endpoint);
  }

  /** Runs a printed kvorumctl command as it stands, while another cluster is the current context. */
  async paste(output: string, start: string, ...extra: string[]): Promise<RunResult> {
    const line = [findLine(output, `kvorumctl ${start}`), ...extra].join(" ");
    return this.bystander.run(line, { ...WAIT, cwd: this.cluster.dir });
  }

  /** Like `paste`, for a command that must succeed. Resolves to all its output. */
  async follow(output: string, start: string, ...extra: string[]): Promise<string> {
    for (let attempt = 1; ; attempt++) {
      const { code, stdout, stderr } = await this.paste(output, start, ...extra);
      // As in etcd, the membership cannot change until the members have been connected for five seconds.
      if (stderr.includes("unhealthy cluster") && attempt < 60) continue;
      assert.equal(code, 0, stdout + stderr);
      return stdout + stderr;
    }
  }

  async start(member: Member): Promise<void> {
    member.spawn();
    await member.ready(WAIT.timeoutMs);
  }

  /** Starts a member with the printed command, and with the flags that its host needs beyond those. */
  async startAsPrinted(output: string, member: Member): Promise<void> {
    const [, ...args] = await findCommand(
      output,
      this.autoJoin ? "kvorum --auto-join" : "kvorum --join",
    );
    const usual = { ...member.flags };
    const own = /^(?:name|data-dir|.*-client-urls)$/;
    for (const flag of Object.keys(usual)) {
      const isPrinted = args.includes(`--${flag}`) && !own.test(flag);
      if (isPrinted || (!this.autoJoin && flag.startsWith("initial-cluster"))) {
        delete member.flags[flag];
      }
    }
    member.command = [...launcher("kvorum"), ...args];
    await this.start(member);
    member.command = launcher("kvorum");
    Object.assign(member.flags, usual);
  }

  /** Follows the step that gives a stopped member the cluster's data. */
  async rebuild(output: string, member: Member): Promise<void> {
    if (this.autoJoin) {
      assert.match(unwrap(output), /it rejoins by itself/);
      assert.doesNotMatch(output, /member replace/);
      return this.start(member);
    }
    const plan = await this.follow(output, "member replace", "--no-wait");
    await this.startAsPrinted(plan, member);
    await this.follow(plan, "member replace");
  }

  moveAside(output: string, { dataDir }: Member): void {
    assert.match(unwrap(output), /move its data and WAL directories aside/);
    renameSync(dataDir, `${dataDir}.${randomUUID()}`);
  }

  /** Puts the running members and `added` in every `--initial-cluster`. */
  relist(...added: Member[]): void {
    const { members } = this.cluster;
    const list = members
      .filter((member) => member.running || added.includes(member))
      .map(({ name, flags }) => `${name}=${flags["listen-peer-urls"]}`);
    for (const { flags } of members) flags["initial-cluster"] = list.join();
  }

  /** Asserts that the running members form a healthy cluster, and that each has every value written so far. */
  async checkHealthy(): Promise<void> {
    const running = this.cluster.members.filter(({ running }) => running);
    const read = () => this.ctl.json<{ members: { name: string }[] }>("status");
    const { members } = await waitFor(read, "a healthy cluster", WAIT);
    assert.deepEqual(
      members.map(({ name }) => name),
      running.map(({ name }) => name).sort(),
    );
    await this.#write();
    for (const { endpoint } of running) {
      const get = () => kvorumctl(endpoint).out("get", "--prefix", "/data/", "--print-value-only");
      const values = await waitFor(get, `a read through ${endpoint}`, WAIT);
      assert.deepEqual(values.trimEnd().split("\n"), this.#values.toSorted());
    }
  }

  async #write(): Promise<void> {
    const value = randomUUID();
    await waitFor(() => this.ctl.out("put", `/data/${value}`, value), "a write", WAIT);
    this.#values.push(value);
  }
}
