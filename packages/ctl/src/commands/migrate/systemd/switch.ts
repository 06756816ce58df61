/** `migrate switch` and `migrate revert`: prepare this host under its lock, and hand the commit to systemd. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../../command.ts";
import { badArguments, commandError, refuse } from "../../../ctl-error.ts";
import type { Listing } from "../../../report.ts";
import { checkFormat, resultListing } from "../../shared/result-listing.ts";
import { CommitFiles, type CommitRecord, type Direction } from "./commit-files.ts";
import { finishCommit } from "./commit.ts";
import { tryLock, type Unlock } from "./host-lock.ts";
import { type Host, logOf, openHost, StepError } from "./host.ts";
import { checkIdentity, prepare, type Prepared, type Request } from "./prepare.ts";
import { Service } from "./service.ts";
import { FAST_POLL_MS, pause } from "../../../io/pause.ts";

const STEPS = ["probe", "prepare", "commit", "abort", "finish"];

interface Run {
  readonly context: CommandContext;
  readonly unit: string;
  readonly step: string;
  readonly request: Request;
  readonly files: CommitFiles;
}

interface Locks {
  readonly unlockCommand: Unlock;
  readonly unlockCommit: Unlock;
}

function readRequest({ flags }: CommandContext, direction: Direction): Request {
  const readId = (name: string): string => {
    if (!flags.changed(name)) return "";
    const text = flags.string(name);
    if (/^[\da-f]{1,16}$/i.test(text)) return BigInt(`0x${text}`).toString(16);
    throw badArguments(`--${name} takes a hexadecimal ID, as the dry run prints it`);
  };
  const used = flags.string("in-use");
  return {
    direction,
    isAllAtOnce: flags.bool("all-at-once"),
    isDryRun: flags.bool("dry-run"),
    expected: { clusterId: readId("cluster-id"), memberId: readId("member-id") },
    usage: used ? { hasAuth: used.includes("auth"), hasAlarm: used.includes("alarm") } : undefined,
  };
}

const getDeadline = ({ context }: Run): number =>
  performance.now() + (context.flags.milliseconds("timeout") || Infinity);

function report({ unit }: Run, lines: readonly string[], program: string): Listing {
  return resultListing(lines, { unit, program, messages: lines });
}

/** Resolves to undefined if a roll asks to prepare the commit that is running, which may wait for that roll's other hosts. */
async function lockHost(run: Run): Promise<Locks | undefined> {
  const { context, unit, step, request, files } = run;
  const deadlineMs = getDeadline(run);
  for (let isFirst = true; ; isFirst = false) {
    const unlockCommand = await tryLock(files.path("command-lock"));
    const unlockCommit = unlockCommand && (await tryLock(files.path("commit-lock")));
    if (unlockCommand && unlockCommit) return { unlockCommand, unlockCommit };
    await unlockCommand?.();
    const running = await files.read("record");
    const text = `another migrate ${running?.direction ?? "command"} is running for ${unit}`;
    if ((running && running.direction !== request.direction) || performance.now() >= deadlineMs) {
      throw refuse(`${text}: wait until it has ended, and run this command again`);
    }
    if (running) checkIdentity(unit, running.identity, request.expected);
    if (running && step === "prepare" && request.isAllAtOnce) return undefined;
    if (isFirst) context.io.err(`Waiting: ${text}\n`);
    await pause(FAST_POLL_MS);
  }
}

async function awaitCommit(run: Run): Promise<void> {
  const { unit, files } = run;
  const deadlineMs = getDeadline(run);
  // The unit's job goes on if systemctl is killed.
  const child = spawn("systemctl", ["start", files.unit], { stdio: "ignore" });
  const exit = once(child, "exit");
  while ((await Promise.race([exit, pause(FAST_POLL_MS)])) === undefined) {
    if (performance.now() < deadlineMs) continue;
    child.kill();
    throw commandError(
      `${unit} is still starting, perhaps without a quorum: see ${logOf(unit)} and ${kvorumctl("status")}`,
    );
  }
  const { error, lines = [] } = (await files.read("result")) ?? {
    error: `the commit was interrupted: see ${logOf(files.unit)}, and run this command again, or else the next boot resumes it`,
  };
  if (error !== undefined) throw new StepError(error, lines);
}

/** On the stopped route, the peers are stopping by the time of the commit, so it relies on the roll's earlier checks. */
async function prepareOnce({ step, request, files }: Run, host: Host): Promise<Prepared> {
  const facts = [request, host.service.settings, await host.service.getPid()];
  const fingerprint = createHash("sha256").update(JSON.stringify(facts)).digest("hex");
  const saved = step === "commit" && request.isAllAtOnce ? await files.read("prepared") : undefined;
  if (saved?.fingerprint === fingerprint) return { record: saved.record, lines: [] };
  const prepared = await prepare(host, request, await files.read("record"));
  if (step === "prepare" && prepared.lacksSpaceToRevert !== true) {
    await files.write("prepared", { fingerprint, record: prepared.record });
  }
  return prepared;
}

function describeChange({ service, kvorumCommand }: Host, record: CommitRecord): string {
  if (record.direction === "revert") {
    return record.command ? "runs etcd again" : "already ran etcd, and was restarted";
  }
  return kvorumCommand
    ? "already ran Kvorum, and was restarted"
    : `runs Kvorum, through ${service.dropInPath}`;
}

async function changeHost(run: Run): Promise<Listing> {
  const { context, unit, step, request, files } = run;
  const target = request.direction === "switch" ? "kvorum" : "etcd";
  const locks = await lockHost(run);
  if (locks === undefined) return report(run, [`${unit} has already begun to change`], target);
  try {
    const host = await openHost(unit);
    await host.service.removeOneShots();
    const current = host.kvorumCommand === undefined ? "etcd" : "kvorum";
    const { record, lines, lacksSpaceToRevert } = await prepareOnce(run, host);
    if (lacksSpaceToRevert === true) {
      await context.print(report(run, lines, current));
      throw refuse("the disk has no room for the way back: free some space, or defragment etcd");
    }
    if (request.isDryRun) return report(run, lines, current);
    if (step === "prepare") return report(run, [`${unit} is prepared`], current);
    if (record.awaitedPeers !== undefined) {
      context.io.err(
        `Stopping ${unit}, and waiting up to a minute for the other members to stop\n`,
      );
    }
    await files.install(record);
    await locks.unlockCommit();
    await awaitCommit(run);
    return report(run, [`${unit} ${describeChange(host, record)}`], target);
  } finally {
    await locks.unlockCommit();
    await locks.unlockCommand();
  }
}

async function requestAbort({ unit, request, files }: Run): Promise<void> {
  const running = await files.read("record");
  if (running === undefined) return;
  checkIdentity(unit, running.identity, request.expected);
  await files.write("abort", true);
}

async function runStep(
  context: CommandContext,
  direction: Direction,
): Promise<Listing | undefined> {
  await checkFormat(context);
  const request = readRequest(context, direction);
  const step = context.flags.string("step");
  if (step !== "" && !STEPS.includes(step)) {
    throw badArguments(`--step is one of ${STEPS.join(", ")}`);
  }
  // A roll of kvorumctl 0.9.0 stops verifying the IDs on a host that rejects this step.
  if (step === "probe") return undefined;
  const unit = await Service.findId(context.flags.string("unit"));
  const run = { context, unit, step, request, files: new CommitFiles(unit) };
  try {
    if (request.isDryRun || (step !== "finish" && step !== "abort")) return await changeHost(run);
    await (step === "finish" ? finishCommit(unit, run.files) : requestAbort(run));
    return undefined;
  } catch (error) {
    for (const line of error instanceof StepError ? error.lines : []) context.io.err(`${line}\n`);
    throw error;
  }
}

export const migrateSwitch: Command = (context) => runStep(context, "switch");
export const migrateRevert: Command = (context) => runStep(context, "revert");
