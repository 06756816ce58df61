/** One mTLS member with Kubernetes-like keys. Each step resolves to the member's CPU time until it is idle again. */
import { execFileSync } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { freePorts } from "../test/harness/free-ports.ts";
import { goTools } from "../test/harness/go-tools.ts";
import type { Member } from "../test/harness/member.ts";
import { waitFor } from "../test/harness/wait-for.ts";
import type { Sample } from "./benchmark.ts";
import { LoadProcess } from "./load-process.ts";
import { listHistoryFiles, settle, waitForHistoryCopy } from "./measure.ts";
import { cpuSeconds, mainThreadSeconds } from "./process-usage.ts";
import { asRealtime } from "./scheduling.ts";
import { runLoadOn, type Target } from "./target.ts";

const FILL_CLIENTS = 8;
const UPDATE_CLIENTS = 64;
/** Timers start a checkpoint and space reclamation within this time after a write. */
const DEFERRED_SECONDS = 3;
const SCRUB_INTERVAL = "3s";
const SCRUB_POLL_MS = 200;
const SCRUB_TIMEOUT_MS = 600_000;
const PROBE_FLAGS = ["--rate=200", "--total=2000"];

/** The CPU seconds of all threads, and of the main thread. */
interface Usage {
  readonly all: number;
  readonly main: number;
}

export class UpdatedStore {
  readonly #target: Target;
  readonly #member: Member;
  readonly #keys: number;
  readonly #valueFlags: readonly string[];
  readonly #copyDir: string;
  /** With `--against`, Kvorum also runs in etcd's place. */
  readonly #isKvorum: boolean;

  constructor(target: Target, keys: number, valueBytes: number) {
    this.#target = target;
    this.#member = target.cluster.member(0);
    this.#keys = keys;
    this.#valueFlags = [`--value-bytes=${valueBytes}`, "--values=json"];
    this.#copyDir = `${this.#member.dataDir}.copy`;
    this.#isKvorum = this.#member.command[0] === process.execPath;
  }

  async fill(): Promise<void> {
    await this.#load(FILL_CLIENTS, "fill", `--keys=${this.#keys}`, "--txn-ops=100");
    await settle(this.#target.cluster);
  }

  /** Updates random keys among the first `keys` that were filled. */
  update(total: number, keys: number = this.#keys): Promise<Sample> {
    return this.#measure(DEFERRED_SECONDS, () =>
      this.#load(UPDATE_CLIENTS, "update", `--total=${total}`, `--keys=${keys}`),
    );
  }

  catchUp(revisions: number): Promise<Sample> {
    return this.#measure(1, () => this.#load(1, "catch-up", `--total=${revisions}`));
  }

  list(total: number): Promise<Sample> {
    return this.#measure(1, () =>
      this.#load(1, "list", `--keys=${this.#keys}`, `--total=${total}`),
    );
  }

  compact(): Promise<Sample> {
    return this.#measure(DEFERRED_SECONDS, () => this.#compact());
  }

  /** Copies the idle member's files without stopping it, so that it keeps its caches and optimized code. */
  saveCopy(): void {
    this.#member.pause();
    copyDurably(this.#member.dataDir, this.#copyDir);
    this.#member.resume();
  }

  async compactCopyWithoutHistory(): Promise<Sample> {
    await this.#restartOnCopy(this.#isKvorum ? { "history-retention": "0" } : {});
    const sample = await this.compact();
    if (listHistoryFiles(this.#member).length > 0) throw new Error("the member kept a history");
    return sample;
  }

  /** Resolves to the latency of the slowest put, in milliseconds. */
  async compactCopyUnderPuts(): Promise<Sample> {
    await this.#restartOnCopy({});
    const tools = await goTools("load");
    if (tools.skip !== false) throw new Error(tools.skip);
    const { cluster, tlsFlags = [] } = this.#target;
    const flags = [`--endpoints=${cluster.endpoints}`, ...tlsFlags, ...PROBE_FLAGS];
    const puts = new LoadProcess(asRealtime([tools.path.load, "slowest-put", ...flags]));
    try {
      await puts.readLine();
      await this.#compact();
      await pause(DEFERRED_SECONDS * 1000);
    } finally {
      await puts.stop();
    }
    return { value: Number(await puts.readLine()) * 1000 };
  }

  /**
   * Measures one pass of the background verification, at a short interval. It subtracts the CPU time that the member needs
   * without verification, for as long and with as many requests for its metrics.
   */
  async scrub(): Promise<Sample> {
    const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    let polls = 0;
    const poll = async (): Promise<number> => {
      polls++;
      await pause(SCRUB_POLL_MS);
      return readScrubPasses(url);
    };
    const finishPass = async (): Promise<void> => {
      const passes = await poll();
      const options = { timeoutMs: SCRUB_TIMEOUT_MS, intervalMs: 0 };
      await waitFor(async () => (await poll()) > passes, "a pass of the verification", options);
    };
    const restart = async (interval: string): Promise<void> => {
      await this.#member.stop();
      await this.#start({ "listen-metrics-urls": url, "scrub-interval": interval });
      polls = 0;
    };
    const pollUpTo = async (total: number): Promise<void> => {
      for (let left = total - polls; left > 0; left--) await poll();
    };
    await restart(SCRUB_INTERVAL);
    await finishPass();
    const warmUpPolls = polls;
    const busy = await this.#readUsage(finishPass);
    const allPolls = polls;
    await restart("0");
    await pollUpTo(warmUpPolls);
    const idle = await this.#readUsage(() => pollUpTo(allPolls));
    return this.#toSample({ all: busy.all - idle.all, main: busy.main - idle.main });
  }

  async restart(): Promise<void> {
    await this.#member.stop();
    await this.#start({});
    await settle(this.#target.cluster);
  }

  removeCopy(): void {
    rmSync(this.#copyDir, { recursive: true, force: true });
  }

  async #restartOnCopy(flags: Readonly<Record<string, string>>): Promise<void> {
    await this.#member.kill();
    this.#member.wipe();
    copyDurably(this.#copyDir, this.#member.dataDir);
    await this.#start(flags);
    await settle(this.#target.cluster);
  }

  /** The flags apply to this start only. */
  async #start(flags: Readonly<Record<string, string>>): Promise<void> {
    Object.assign(this.#member.flags, flags);
    await this.#member.start();
    for (const flag of Object.keys(flags)) delete this.#member.flags[flag];
  }

  async #compact(): Promise<void> {
    await this.#load(1, "compact");
    await waitForHistoryCopy(this.#member);
  }

  async #load(clients: number, ...command: string[]): Promise<void> {
    const args = () => [...command, ...this.#valueFlags];
    await runLoadOn(this.#target, { tool: "load", conns: 1, clients, args }, 0);
  }

  async #measure(idleSeconds: number, step: () => Promise<void>): Promise<Sample> {
    const usage = await this.#readUsage(async () => {
      await step();
      await settle(this.#target.cluster, idleSeconds);
    });
    return this.#toSample(usage);
  }

  async #readUsage(step: () => Promise<void>): Promise<Usage> {
    const { pid } = this.#member;
    const [all, main] = [cpuSeconds([pid]), mainThreadSeconds(pid)];
    await step();
    return { all: cpuSeconds([pid]) - all, main: mainThreadSeconds(pid) - main };
  }

  #toSample({ all, main }: Usage): Sample {
    if (!this.#isKvorum || all <= 0) return { value: all };
    // The kernel rounds the time of a process to 10 ms, but not that of a thread.
    return { value: all, mainThreadPercent: 100 * Math.min(1, main / all) };
  }
}

async function readScrubPasses(url: string): Promise<number> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  const passes = /^kvorum_scrub_passes_total (\d+)/m.exec(metrics)?.[1];
  if (passes === undefined) throw new Error("the member lacks kvorum_scrub_passes_total");
  return Number(passes);
}

/** Syncs the copy, because the server's next sync would otherwise have to write it. */
function copyDurably(from: string, to: string): void {
  cpSync(from, to, { recursive: true });
  execFileSync("sync", ["--file-system", to]);
}
