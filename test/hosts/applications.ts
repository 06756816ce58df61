/** Runs two processes of application/ for the life of a cluster, also through its restores and rescues, and judges their reports. */
import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import { trackChild } from "../harness/cleanup.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import {
  type Command,
  type Counter,
  type Hold,
  PREFIX,
  type Report,
  type Settings,
} from "./application/messages.ts";
import { type FaultCluster, PASSWORD } from "./fault-cluster.ts";
import { findHoldConflicts } from "./hold-conflicts.ts";
import { LONG_WAIT } from "./network.ts";
import type { Trace } from "./trace.ts";

const NAMES = ["certificate", "password"] as const;

export class Applications {
  readonly counts = new Map<Counter, number>();
  readonly #cluster: FaultCluster;
  readonly #trace: Trace;
  readonly #violations: string[];
  readonly #processes = new Map<string, ChildProcess>();
  readonly #pending = new Set<number>();
  readonly #anomalies: string[] = [];
  #holds: Hold[] = [];
  #commands = 0;
  #checkedBranches = 1;
  #isStopping = false;

  constructor(cluster: FaultCluster, trace: Trace, violations: string[]) {
    this.#cluster = cluster;
    this.#trace = trace;
    this.#violations = violations;
  }

  async start(cachedPrefixes: readonly string[]): Promise<void> {
    const file = (name: string): string => join(this.#cluster.tlsDir, `${name}.pem`);
    for (const name of NAMES) {
      const login = name === "password" ? { name: "dev", password: PASSWORD } : undefined;
      const user = login === undefined ? "app" : "guest";
      const tls = { caFile: file("ca"), certFile: file(user), keyFile: file(`${user}-key`) };
      this.#spawn({
        name,
        names: NAMES,
        endpoints: this.#endpoints,
        tls,
        login,
        cachedPrefixes: [PREFIX, ...cachedPrefixes],
      });
    }
    await this.check();
  }

  /** Does not wait, because a process may be stalled. */
  updateEndpoints(): void {
    for (const child of this.#processes.values())
      child.send({ type: "endpoints", endpoints: this.#endpoints } satisfies Command);
  }

  stallAll(ms: number): Promise<void> {
    return this.#execute({ type: "stall", ms });
  }

  /** Stalls the process that last held the latch. */
  stallLeader(ms: number): Promise<void> {
    const { holder } = this.#holds.findLast(({ resource }) => resource === "latch")!;
    return this.#execute(
      { type: "stall", ms },
      NAMES.filter((name) => holder.startsWith(name)),
    );
  }

  /** Call it before a restore. The returned function waits until a plain watch has reported that restore. */
  expectRestore(): () => Promise<void> {
    const read = (): number => this.counts.get("restored watches") ?? 0;
    const before = read();
    return () => this.#waitFor("a watch to report the restore", () => read() > before);
  }

  /** Waits for the processes to converge on a healed cluster, and judges their reports since the last check. */
  async check(): Promise<void> {
    await this.#execute({ type: "converge" });
    const converged = this.#holds.length;
    // A process that takes a new turn has noticed any earlier loss.
    for (const [resource, turns] of Object.entries({ lock: 3, leadership: 3, latch: 1 })) {
      await this.#waitFor(`turns of the ${resource}`, () => {
        const holds = this.#holds.slice(converged).filter((hold) => hold.resource === resource);
        const holders = [...new Set(holds.map(({ holder }) => holder))];
        const isShared = NAMES.every((name) => holders.some((holder) => holder.startsWith(name)));
        return holders.length >= turns && (turns === 1 || isShared);
      });
    }
    const anomalies = [...this.#anomalies.splice(0), ...findHoldConflicts(this.#holds)];
    const branches = this.#trace.branches.length;
    if (branches === this.#checkedBranches) assert.deepEqual(anomalies.slice(0, 10), []);
    this.#checkedBranches = branches;
    this.#holds = [...new Map(this.#holds.map((hold) => [hold.resource, hold])).values()];
  }

  /** Requires that each process exits by itself once it has closed its client. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#execute({ type: "stop" });
    await this.#waitFor("the applications to exit", () => this.#processes.size === 0);
  }

  get #endpoints(): string[] {
    const { endpoints, replica } = this.#cluster;
    return [...endpoints, ...(replica ? [replica] : [])].map(({ clientUrl }) => clientUrl);
  }

  #spawn(settings: Settings): void {
    const { name } = settings;
    const main = join(import.meta.dirname, "application/main.ts");
    const child = fork(main, [JSON.stringify(settings)], {
      stdio: ["ignore", "inherit", "pipe", "ipc"],
    });
    trackChild(child);
    this.#processes.set(name, child);
    let stderr = "";
    child.stderr!.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
    child.on("error", ({ message }) => (stderr += message));
    child.on("message", (report: Report) => this.#receive(name, report));
    child.once("close", (code, signal) => {
      this.#processes.delete(name);
      if (this.#isStopping && code === 0 && stderr === "") return;
      this.#violations.push(`the ${name} application exited with ${code ?? signal}: ${stderr}`);
    });
  }

  #receive(name: string, report: Report): void {
    if (report.type === "done") this.#pending.delete(report.id);
    else if (report.type === "hold") this.#holds.push(report.hold);
    else if (report.type === "count")
      this.counts.set(report.counter, (this.counts.get(report.counter) ?? 0) + 1);
    else {
      const list = report.type === "anomaly" ? this.#anomalies : this.#violations;
      list.push(`at ${process.uptime().toFixed(0)}s, the ${name} application: ${report.text}`);
    }
  }

  async #execute(command: Command, names: readonly string[] = NAMES): Promise<void> {
    const ids = names.map((name) => {
      const id = ++this.#commands;
      this.#pending.add(id);
      this.#processes.get(name)?.send({ ...command, id });
      return id;
    });
    await this.#waitFor(
      `the applications to ${command.type}`,
      () => !ids.some((id) => this.#pending.has(id)),
    );
  }

  async #waitFor(description: string, condition: () => boolean): Promise<void> {
    const check = (): boolean => {
      if (this.#violations.length > 0) throw new PermanentError(this.#violations.join("\n"));
      return condition();
    };
    await waitFor(check, description, LONG_WAIT);
  }
}
