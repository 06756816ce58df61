/** `migrate switch` and `migrate revert`: change the program of etcd's systemd service on this host, and back. */
import { setTimeout as sleep } from "node:timers/promises";
import { findEtcdConversionProblem } from "@kvorum/proto";
import { MILLISECOND } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../../command.ts";
import { CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import type { Listing } from "../../../report.ts";
import { checkFormat, resultListing } from "../../shared/result-listing.ts";
import { type Outcome, Service } from "./service.ts";
import {
  findLast,
  formatDropIn,
  isFromDropIn,
  isNotifyService,
  namesKvorum,
  replaceEtcd,
  withEtcdFlags,
  withKvorumFlags,
} from "./unit-file.ts";

const PROGRAM = "/usr/bin/env kvorum --adopt-etcd-data";
const ALL_AT_ONCE = " --adopt-all-at-once";
const POLL_MS = 250;
/** Without `Type=notify`, a service counts as running at once, so it must keep running for this many polls. */
const STABLE_POLLS = 8;

type Contents = "etcd" | "kvorum" | "other";

interface Host {
  readonly context: CommandContext;
  readonly service: Service;
  /** The service's `ExecStart` without Kvorum's drop-in. */
  readonly etcdCommand: string;
  /** The `ExecStart` of Kvorum's drop-in, if there is one. */
  readonly kvorumCommand: string | undefined;
}

const fail = (message: string): CtlError => new CtlError(ExitCode.error, message);
const logOf = ({ id }: Service): string => `journalctl -u ${id}`;

async function openHost(context: CommandContext): Promise<Host> {
  await checkFormat(context);
  const service = await Service.load(context.flags.string("unit"));
  const effective = findLast(service.settings, "ExecStart");
  const original = service.settings.filter((setting) => !isFromDropIn(setting));
  const isSwitched = effective !== undefined && isFromDropIn(effective);
  if (!isSwitched && service.settings.some(isFromDropIn)) {
    throw fail(
      `${effective?.file} overrides the ExecStart of Kvorum's drop-in: remove one of them`,
    );
  }
  if (isSwitched && !namesKvorum(effective.value)) {
    throw fail(`the ExecStart in ${effective.file} does not name kvorum: correct or remove it`);
  }
  const program = await service.getProgram();
  if (!isSwitched && program === undefined) {
    throw fail(`${service.id} is not running: start it, or name etcd's service with --unit`);
  }
  if (!isSwitched && program?.startsWith("etcd") !== true) {
    throw fail(
      `${service.id} runs ${program} and not etcd itself: name etcd's service with --unit, or change the program by hand`,
    );
  }
  const etcdCommand = findLast(original, "ExecStart")?.value ?? "";
  return { context, service, etcdCommand, kvorumCommand: isSwitched ? effective.value : undefined };
}

/** Prints the output of a failed step, and throws. */
function requireOk({ context }: Host, { isOk, lines }: Outcome, message: string): void {
  if (isOk) return;
  for (const line of lines) context.io.err(`${line}\n`);
  throw fail(message);
}

async function dryRun(host: Host, command: string): Promise<readonly string[]> {
  const outcome = await host.service.runOnce(withKvorumFlags(command, "--dry-run"));
  const remedy = outcome.lines.some((line) => /^(?:Directory:|Error:|FAILED) /.test(line))
    ? "fix what it reports"
    : "check that the service's user can run kvorum from systemd's PATH, for example through a link in /usr/local/bin (from npm, it also needs node there)";
  requireOk(host, outcome, `the dry run failed: ${remedy}; nothing was changed`);
  return outcome.lines;
}

async function readContents({ service }: Host, command: string): Promise<Contents> {
  const { lines } = await service.runOnce(withKvorumFlags(command, "--dry-run"));
  const directory = lines.find((line) => line.startsWith("Directory: ")) ?? "";
  if (directory.includes("(Kvorum's data")) return "kvorum";
  return directory.includes("(etcd's data") ? "etcd" : "other";
}

/** Returns undefined if the service's own program is missing, or is Kvorum under etcd's name. */
async function readEtcdVersion({ service, etcdCommand }: Host): Promise<string | undefined> {
  const { isOk, lines } = await service.runOnce(withEtcdFlags(etcdCommand, "--version"));
  if (!isOk || lines.some((line) => line.startsWith("Kvorum"))) return undefined;
  return /^etcd Version: (\S+)/m.exec(lines.join("\n"))?.[1];
}

/** Resolves to false if the service stops. Throws if it is still starting at the timeout, and leaves it so. */
async function restart(
  { context, service }: Host,
  isDone: () => Promise<boolean> = () => Promise.resolve(true),
): Promise<boolean> {
  const deadlineMs =
    performance.now() + (context.flags.number("timeout") / MILLISECOND || Infinity);
  await service.restart();
  for (let running = 0; performance.now() < deadlineMs; await sleep(POLL_MS)) {
    const state = await service.getState();
    if (state === "stopped") return false;
    // etcd's own start timeout may pass while the other members are still converting.
    if (state === "timed-out") await service.restart();
    running = state === "running" ? running + 1 : 0;
    if (running < (isNotifyService(service.settings) ? 1 : STABLE_POLLS)) continue;
    if (await isDone()) return true;
    running = 0;
  }
  throw fail(
    `${service.id} is still starting, perhaps without a quorum: see ${logOf(service)} and kvorumctl status`,
  );
}

function report({ service }: Host, lines: readonly string[], program: string): Listing {
  return resultListing(lines, { unit: service.id, program, messages: lines });
}

/** Starts etcd again if its files are untouched. Returns the error to report. */
async function undoSwitch(host: Host, command: string): Promise<CtlError> {
  const { service } = host;
  const cause = `kvorum exited: see ${logOf(service)}`;
  // The service may restart itself, and begin the conversion after the check.
  await service.stop();
  if ((await readContents(host, command)) !== "etcd") {
    return fail(`${cause}; ${service.id} is stopped: fix the cause, and run this command again`);
  }
  const dropIns = service.settings.filter(isFromDropIn).map(({ file }) => file);
  await service.removeDropIns(new Set([service.dropInPath, ...dropIns]));
  const state = (await restart(host)) ? "runs again" : "does not start either";
  return fail(`${cause}; nothing was converted, and etcd ${state}`);
}

export const migrateSwitch: Command = async (context) => {
  const host = await openHost(context);
  const { service, etcdCommand, kvorumCommand } = host;
  const route = context.flags.bool("all-at-once") ? ALL_AT_ONCE : "";
  const derived = replaceEtcd(etcdCommand, PROGRAM + route);
  const command = kvorumCommand ?? derived;
  if (command === undefined) {
    throw fail(`the ExecStart of ${service.id} does not name etcd: change the program by hand`);
  }
  // The dry run learns the release only from peers, which on this route may have stopped already.
  const version = route === "" ? undefined : await readEtcdVersion(host);
  const problem = version && findEtcdConversionProblem(version);
  if (problem) throw fail(`${problem}; nothing was changed`);
  const checks = await dryRun(host, command);
  if (context.flags.bool("dry-run")) {
    return report(host, checks, kvorumCommand === undefined ? "etcd" : "kvorum");
  }
  if (kvorumCommand === undefined) {
    await service.writeDropIn(formatDropIn(service.settings, command));
  }
  const isConverted = async (): Promise<boolean> =>
    (await readContents(host, command)) === "kvorum";
  if (!(await restart(host, isConverted))) throw await undoSwitch(host, command);
  const file = kvorumCommand === undefined ? service.dropInPath : undefined;
  const line = file ? `runs Kvorum, through ${file}` : "already ran Kvorum, and was restarted";
  return report(host, [`${service.id} ${line}`], "kvorum");
};

/** etcd would otherwise start without the changes that were made in the drop-in, such as another data directory. */
function checkSameFlags({ etcdCommand, kvorumCommand = "" }: Host): void {
  const normalize = (command = ""): string =>
    command.replace(ALL_AT_ONCE, "").replaceAll(/\s+/g, " ");
  if (normalize(kvorumCommand) === normalize(replaceEtcd(etcdCommand, PROGRAM))) return;
  throw fail(
    "the ExecStart of Kvorum's drop-in has other flags than etcd's own: give both the same " +
      "(systemctl cat shows them), and run systemctl daemon-reload; nothing was changed",
  );
}

/** The package may have been upgraded or removed since the switch. */
async function checkEtcdVersion(host: Host, plan: readonly string[]): Promise<void> {
  const needed = /^Plan:.*etcd (3\.\d+)/m.exec(plan.join("\n"))?.[1];
  const installed = await readEtcdVersion(host);
  if (installed?.startsWith(needed === undefined ? "" : `${needed}.`) === true) return;
  throw fail(
    `the service's own program is ${installed ? `etcd ${installed}` : "not etcd"}: ` +
      `install etcd${needed ? ` ${needed}` : ""} there; nothing was changed`,
  );
}

export const migrateRevert: Command = async (context) => {
  const host = await openHost(context);
  const { service, kvorumCommand } = host;
  if (kvorumCommand !== undefined) checkSameFlags(host);
  const command = kvorumCommand && withKvorumFlags(kvorumCommand, "--revert-to-etcd");
  const checks = command ? await dryRun(host, command) : [`${service.id} already runs etcd`];
  if (command) await checkEtcdVersion(host, checks);
  if (context.flags.bool("dry-run")) return report(host, checks, command ? "kvorum" : "etcd");
  if (command) {
    await service.stop();
    const remedy = "fix the cause, and run this command again";
    const message = `the data was not converted back, and ${service.id} is stopped: ${remedy}`;
    requireOk(host, await service.runOnce(command), message);
    await service.removeDropIns(
      new Set(service.settings.filter(isFromDropIn).map(({ file }) => file)),
    );
  }
  if (!(await restart(host))) throw fail(`etcd exited: see ${logOf(service)}`);
  const line = command ? "runs etcd again" : "already ran etcd, and was restarted";
  return report(host, [`${service.id} ${line}`], "etcd");
};
