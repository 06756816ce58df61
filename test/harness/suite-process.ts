/** Runs one `pnpm test` suite in its own process, and counts its results. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { atExit, makeTempDir } from "./cleanup.ts";
import { REPORT_SIGNAL } from "./report-signal.ts";

const root = join(import.meta.dirname, "../..");
/** The limit only ends a hang. On a slow host, some suites take six minutes beside the others. */
const SUITE_TIMEOUT_MS = 600_000;
/** How long a timed-out suite gets to print its open handles. */
const REPORT_MS = 5_000;
/** Most suites wait for half of their time, so fewer would not fill two cores. With more, members miss their startup timeout. */
const CONCURRENCY = 3;

export interface Suite {
  readonly name: string;
  /** The script and its arguments. */
  readonly script: readonly string[];
  /** Set for a suite that does not use node:test. Such a suite counts as one test. */
  readonly isScript?: true;
  /** Set for a suite that computes for a long time without waiting. */
  readonly isCpuBound?: true;
  /** Set if no other suite may run beside it, such as because it needs a fixed request rate. */
  readonly isExclusive?: true;
  /** The Node executable that runs the script. Defaults to the current one. */
  readonly node?: string;
  /** Variables in addition to those of the runner. */
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: readonly string[];
}

export interface Outcome extends Counts {
  readonly suite: Suite;
  readonly seconds: number;
  readonly output: string;
}

/** Kills a suite's process group, which includes all processes that it started. */
function killGroup(child: ChildProcess): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, "SIGKILL");
  } catch {
    return; // The group has already exited.
  }
}

const running = new Set<ChildProcess>();
atExit(() => running.forEach(killGroup));

function reporters(report: string): string[] {
  return [
    "--test-reporter=spec",
    "--test-reporter-destination=stdout",
    "--test-reporter=tap",
    `--test-reporter-destination=${report}`,
  ];
}

/** `loaderFlags` make Node.js load TypeScript. */
export function runSuite(suite: Suite, loaderFlags: readonly string[]): Promise<Outcome> {
  const report = join(makeTempDir("test-report"), "report.tap");
  const flags = ["--conditions=source", ...loaderFlags];
  if (suite.node !== undefined) flags.push("--throw-deprecation");
  const argv = [...flags, ...(suite.isScript ? [] : reporters(report)), ...suite.script];
  const started = performance.now();
  return new Promise((resolve) => {
    const child = spawn(suite.node ?? process.execPath, argv, {
      cwd: root,
      env: { ...process.env, ...suite.env },
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    });
    running.add(child);
    let output = "";
    const collect = (chunk: Buffer): void => void (output += chunk.toString());
    child.stdout.on("data", collect);
    child.stderr.on("data", collect);
    const { timeoutMs = SUITE_TIMEOUT_MS } = suite;
    let timer = setTimeout(() => {
      output += `\n${suite.name} did not finish within ${timeoutMs / 1000} s\n`;
      child.kill(REPORT_SIGNAL);
      timer = setTimeout(() => killGroup(child), REPORT_MS);
    }, timeoutMs);
    child.once("close", (code) => {
      clearTimeout(timer);
      running.delete(child);
      const seconds = (performance.now() - started) / 1000;
      const counts = suite.isScript ? countsFromExitCode(code) : countsFromReport(report, code);
      resolve({ suite, seconds, output, ...counts });
    });
  });
}

/**
 * Calls `run` for each suite in order, for several at a time. The CPU-bound suites run one after another while other
 * suites remain, so that they use the time that those spend waiting. The exclusive suites come last.
 */
export async function forEachSuite<T extends Suite>(
  suites: readonly T[],
  run: (suite: T) => Promise<void>,
  concurrency: number = configuredConcurrency(),
): Promise<void> {
  const shared = suites.filter(({ isExclusive }) => !isExclusive);
  const cpuBound = shared.filter(({ isCpuBound }) => isCpuBound);
  const others = shared.filter(({ isCpuBound }) => !isCpuBound);
  const work = async (_item: unknown, worker: number): Promise<void> => {
    for (const queue of worker === 0 ? [cpuBound, others] : [others, cpuBound]) {
      for (let suite = queue.shift(); suite !== undefined; suite = queue.shift()) await run(suite);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  for (const suite of suites) if (suite.isExclusive) await run(suite);
}

function configuredConcurrency(): number {
  return Number(process.env["KVORUM_TEST_CONCURRENCY"] ?? CONCURRENCY);
}

function countsFromExitCode(code: number | null): Counts {
  return code === 0 ? { passed: 1, failed: 0, skipped: [] } : { passed: 0, failed: 1, skipped: [] };
}

/** Counts a suite's results. A process that crashed or was killed without a failed test counts as one failure. */
function countsFromReport(report: string, code: number | null): Counts {
  const text = existsSync(report) ? readFileSync(report, "utf8") : "";
  const count = (name: string): number =>
    Number(new RegExp(`^# ${name} (\\d+)$`, "m").exec(text)?.[1] ?? 0);
  const failed = count("fail") + count("cancelled");
  const skipped = [...text.matchAll(/^\s*ok \d+ - (.*) # SKIP ?(.*)$/gm)].map(
    ([, name, reason]) => `${name}: ${reason}`,
  );
  const crashed = code !== 0 && failed === 0 ? 1 : 0;
  return { passed: count("pass"), failed: failed + crashed, skipped };
}
