/** Runs kvorum beside etcd, and kvorumctl beside etcdctl and flock, for the cases of the table. */
import assert from "node:assert/strict";
import { constants as files } from "node:fs";
import { constants } from "node:os";
import { basename, join } from "node:path";
import { after, before, describe, test } from "node:test";
import { freePorts } from "../../harness/free-ports.ts";
import { goTools } from "../../harness/go-tools.ts";
import { runCommand } from "../../harness/run-command.ts";
import { PROGRAMS_DIR } from "../../harness/server-kind.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { installLaunchers, StartedProcess, WAIT } from "./started-process.ts";
import {
  CATCHABLE,
  etcdOutcome,
  kvorumOutcome,
  type Outcome,
  type Role,
  SIGRTMAX,
  type Way,
  WAYS,
} from "./table.ts";

const { SIGHUP, SIGTERM } = constants.signals;

interface Subject {
  readonly started: StartedProcess;
  /** Resolves to true if the program does its job. */
  readonly works: () => Promise<boolean>;
}

async function put(endpoint: string): Promise<boolean> {
  const signal = AbortSignal.timeout(WAIT.timeoutMs);
  const request = { method: "POST", body: JSON.stringify({ key: btoa("key") }), signal };
  const response = await fetch(`${endpoint}/v3/kv/put`, request);
  await response.arrayBuffer();
  return response.ok;
}

async function startMember(way: Way, program: string): Promise<Subject & { endpoint: string }> {
  const [endpoint = "", peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const started = new StartedProcess(way, [
    ...[program, "--data-dir=data", "--heartbeat-interval=20", "--election-timeout=100"],
    ...[`--listen-client-urls=${endpoint}`, `--advertise-client-urls=${endpoint}`],
    `--listen-peer-urls=${peer}`,
  ]);
  return { started, endpoint, works: () => put(endpoint) };
}

/** The watch reports its events in a file, because it may have no stdout. */
function startClient(way: Way, program: string, endpoint: string): Subject {
  const watch = ["watch", "key", "--", "sh", "-c", "echo $ETCD_WATCH_REVISION >events"];
  const started = new StartedProcess(way, [program, `--endpoints=${endpoint}`, ...watch]);
  let seen = "";
  const works = async (): Promise<boolean> => {
    const events = started.read("events");
    if (events === "" || events === seen) return put(endpoint).then(() => false);
    seen = events;
    return true;
  };
  return { started, works };
}

/** kvorumctl covers the real-time signals only after half a second. */
function handlesAllSignals(started: StartedProcess): boolean {
  const mask = BigInt(`0x${/^SigCgt:\s+(\w+)/m.exec(started.readProc("status"))![1]}`);
  return mask >> BigInt(SIGRTMAX - 1) === 1n;
}

async function send(started: StartedProcess, way: Way, signal: number): Promise<void> {
  if (signal === SIGHUP && way.terminal === "closing") return started.closeTerminal();
  process.kill(started.pid, signal);
}

async function checkHarmless(subject: Subject, way: Way, signals: number[]): Promise<void> {
  const { started, works } = subject;
  await waitFor(() => handlesAllSignals(started), "the handlers", WAIT);
  // Node.js opens a terminal again, so the flags that it sets there are its own.
  for (const fd of way.terminal === undefined ? [0, 1, 2] : []) {
    const flags = Number.parseInt(
      /^flags:\s+(\d+)/m.exec(started.readProc(`fdinfo/${fd}`))![1]!,
      8,
    );
    assert.equal(flags & files.O_NONBLOCK, 0, `descriptor ${fd} is non-blocking`);
  }
  for (const signal of signals) await send(started, way, signal);
  process.kill(started.pid, "SIGCONT");
  // The first response may have been under way before the signals.
  for (let round = 0; round < 2; round++) {
    await waitFor(async () => started.read("status") !== "" || works(), "a response", WAIT);
    assert.equal(started.read("status"), "", "a harmless signal has ended the program");
  }
  assert.doesNotMatch(started.read("output"), /Debugger/);
}

/** The case of SIGTERM first sends all harmless signals. Those need no process of their own. */
async function check(
  subject: Subject,
  { way, signal, program }: { way: Way; signal: number; program: string },
  expected: (signal: number) => Outcome,
): Promise<void> {
  const { started } = subject;
  try {
    await waitFor(subject.works, `${program} to start`, WAIT);
    assert.equal(started.readProc("comm"), `${basename(program)}\n`);
    assert.equal(started.readProc("cmdline").split("\0")[0], program);
    const harmless = CATCHABLE.filter((each) => expected(each) === "continues");
    if (signal === SIGTERM) await checkHarmless(subject, way, harmless);
    await send(started, way, signal);
    assert.equal(await started.status(), expected(signal), started.read("output").slice(-500));
  } finally {
    await started.dispose();
  }
}

/** Prints whether the program survives SIGHUP. Its stdin is not compared, because `lock` passes none, like etcdctl. */
const REPORT = `
sh -c 'kill -HUP $$; echo survives' >report
echo end >>report; exit 7`;

async function runUnderLock(way: Way, locker: readonly string[]): Promise<[number, string]> {
  const started = new StartedProcess(way, [...locker, "sh", "-c", REPORT]);
  try {
    return [await started.status(), started.read("report")];
  } finally {
    await started.dispose();
  }
}

export interface Case {
  readonly role: Role | "lock";
  readonly way: Way;
  readonly signal: number;
}

export const CASES: readonly Case[] = WAYS.flatMap((way) => [
  ...(["member", "client"] as const).flatMap((role) =>
    CATCHABLE.filter((signal) => etcdOutcome(role, way, signal) !== "continues").map((signal) => ({
      role,
      way,
      signal,
    })),
  ),
  { role: "lock" as const, way, signal: SIGHUP },
]);

export async function describeSignals(cases: readonly Case[]): Promise<void> {
  const tools =
    process.platform === "linux" ? await goTools("etcd", "etcdctl") : { skip: "needs Linux" };
  if (tools.skip !== false) return void test("signals", { skip: tools.skip });
  const canUnshare = (await runCommand("unshare", ["--pid", "--fork", "true"])).code === 0;
  const launchers = installLaunchers();
  const { etcd, etcdctl } = tools.path;
  describe("signals", () => {
    let server: Awaited<ReturnType<typeof startMember>>;
    before(async () => {
      server = await startMember(WAYS[0]!, etcd);
      await waitFor(server.works, "etcd to start", WAIT);
    });
    after(() => server.started.dispose());
    for (const { role, way, signal } of cases) {
      const skip = way.isInit === true && !canUnshare && "cannot create a PID namespace";
      const bin = way.isNpm === true ? PROGRAMS_DIR : launchers;
      test(`${role} ${way.name}: signal ${signal}`, { skip }, async () => {
        if (role === "lock") {
          const lock = [
            join(bin, "kvorumctl"),
            `--endpoints=${server.endpoint}`,
            "lock",
            "a",
            "--",
          ];
          const expected = await runUnderLock(way, ["flock", "lock"]);
          return assert.deepEqual(await runUnderLock(way, lock), expected);
        }
        const isMember = role === "member";
        for (const [program, outcome] of [
          [isMember ? etcd : etcdctl, etcdOutcome],
          [join(bin, isMember ? "kvorum" : "kvorumctl"), kvorumOutcome],
        ] as const) {
          if (outcome(role, way, signal) === "continues") continue;
          const subject = isMember
            ? await startMember(way, program)
            : startClient(way, program, server.endpoint);
          await check(subject, { way, signal, program }, (each) => outcome(role, way, each));
        }
      });
    }
  });
}
