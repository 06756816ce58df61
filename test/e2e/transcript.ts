/**
 * Records a CLI session (commands, output and exit codes) so that two sessions can be compared. Values that
 * vary between runs are replaced by placeholders: `<m0>` is a member's ID, `<m0 client>` its URL, and `<n>`
 * any other varying number.
 */
import type { Cluster } from "../harness/cluster.ts";
import { CAUSE_LINES, type Ctl } from "../harness/ctl.ts";
import type { RunOptions, RunResult } from "../harness/run-command.ts";

const PATTERNS: readonly (readonly [RegExp, string])[] = [
  [/\b\d+(\.\d+)?[µnm]?s\b(?=["\n ])/g, "<duration>"],
  [/remaining\(\d+s\)/g, "remaining(<n>s)"],
  [/"(raft_term|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse)":\d+/g, '"$1":<n>'],
  [/("RaftTerm"|"RaftIndex"|"RaftAppliedIndex"|"DBSize"|"DBSizeInUse") : \d+/g, "$1 : <n>"],
  // Any member may have responded.
  [/"member_id":<\w+>/g, '"member_id":<member>'],
  [/"MemberID" : <\w+>/g, '"MemberID" : <member>'],
  [/─+/g, "─"],
  [/ {2,}/g, " "],
];

const MEMBER_JSON = /\{"(?:ID|endpoint)":[^{}]*\}/g;

export class Transcript {
  readonly #cluster: Cluster;
  readonly #ctl: Ctl;
  readonly #placeholders: [from: string, to: string][] = [];
  #text = "";

  constructor(cluster: Cluster, ctl: Ctl) {
    this.#cluster = cluster;
    this.#ctl = ctl;
    for (const member of cluster.members) this.maskUrls(member.name);
  }

  get text(): string {
    return this.#text;
  }

  /** Replaces `value` with `mask` in all later output. */
  mask(value: string, mask: string): void {
    if (value.length < 4) {
      throw new Error(`"${value}" is too short to be distinguished from other text`);
    }
    this.#placeholders.push([value, mask]);
    this.#placeholders.sort(([a], [b]) => b.length - a.length);
  }

  /** Registers a placeholder for an ID in both hexadecimal and decimal. */
  maskId(id: bigint, mask: string): void {
    this.mask(id.toString(16).padStart(16, "0"), mask);
    this.mask(id.toString(16), mask);
    this.mask(id.toString(), mask);
  }

  maskUrls(memberName: string): void {
    const member = this.#cluster.members.find((member) => member.name === memberName);
    if (member === undefined) throw new Error(`no member ${memberName}`);
    this.mask(member.clientUrl, `<${memberName} client>`);
    this.mask(member.endpoint, `<${memberName} endpoint>`);
    this.mask(member.peerUrl, `<${memberName} peer>`);
  }

  normalize(text: string): string {
    let out = text.replaceAll("\r\n", "\n");
    for (const [from, to] of this.#placeholders) out = out.replaceAll(from, to);
    for (const [pattern, to] of PATTERNS) out = out.replace(pattern, to);
    return out;
  }

  /** Runs and records a command whose output is ordered by member ID or response time, and sorts the output. */
  async runUnordered(args: readonly string[]): Promise<void> {
    const result = await this.#ctl.run(args);
    const text = this.normalize(result.stdout);
    const inJson = text.match(MEMBER_JSON)?.sort() ?? [];
    const sorted = text.replaceAll(MEMBER_JSON, () => inJson.shift() ?? "");
    this.#text += `$ ${args.join(" ")}\n${sorted.split("\n").sort().join("\n").trim()}\n`;
  }

  title(text: string): void {
    this.#text += `\n=== ${text}\n`;
  }

  /** Runs and records a command. Only the `Error:` lines of stderr are recorded, because the rest is logging. */
  async run(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    const result = await this.#ctl.run(args, options);
    const errors = result.stderr
      .replace(CAUSE_LINES, "")
      .split("\n")
      .filter((line) => line.startsWith("Error:"));
    this.append(
      `$ ${args.join(" ")}\n${result.stdout}${errors.map((line) => `${line}\n`).join("")}` +
        (result.code === 0 ? "" : `exit ${result.code ?? result.signal}\n`),
    );
    return result;
  }

  async runAll(...commands: readonly (readonly string[])[]): Promise<void> {
    for (const args of commands) await this.run(args);
  }

  append(text: string): void {
    this.#text += this.normalize(text);
  }
}
