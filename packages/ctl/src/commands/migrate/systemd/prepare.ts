/** The first phase of `migrate switch` and `migrate revert`: checks this host, and changes no service. */
import {
  type DryRunCheck,
  type EtcdUsage,
  findEtcdConversionProblem,
  findEtcdVersionProblem,
} from "@kvorum/proto";
import { commandError, refuse } from "../../../ctl-error.ts";
import { filterByAccess } from "./anonymous-access.ts";
import type { CommitRecord, Direction } from "./commit-files.ts";
import {
  type Host,
  type Identity,
  inspect,
  type Inspection,
  REVERT_TOGETHER,
  StepError,
} from "./host.ts";
import { checkOwner, checkRunningProcess } from "./running-process.ts";
import type { Outcome } from "./service.ts";
import { replaceEtcd, withEtcdFlags } from "./unit-file.ts";

export interface Request {
  readonly direction: Direction;
  readonly isAllAtOnce: boolean;
  readonly isDryRun: boolean;
  /** An empty ID matches any. */
  readonly expected: Identity;
  /** Only a roll knows it. */
  readonly usage: EtcdUsage | undefined;
}

export interface Prepared {
  readonly record: CommitRecord;
  readonly lines: readonly string[];
  /** The dry run only warns of this, because a conversion by hand may accept it. */
  readonly lacksSpaceToRevert?: boolean;
}

const PROGRAM = "/usr/bin/env kvorum --adopt-etcd-data";
const ALL_AT_ONCE = " --adopt-all-at-once";
/** The complaint of env(1) or the archive's launcher, or that of systemctl if there is no output. */
const NOT_STARTED = /^(?:\S*env: |\S+: cannot run |systemctl )/;

function requirePassed({ isOk, lines }: Outcome): void {
  if (isOk) return;
  const remedy = NOT_STARTED.test(lines[0] ?? "")
    ? "check that the service's user can run kvorum from systemd's PATH, for example through a link in /usr/local/bin (from npm, it also needs node there)"
    : "fix what it reports";
  throw new StepError(`the dry run failed: ${remedy}; nothing was changed`, lines);
}

export function checkIdentity(unit: string, found: Identity | undefined, expected: Identity): void {
  for (const [noun, key] of [
    ["cluster", "clusterId"],
    ["member", "memberId"],
  ] as const) {
    if (expected[key] === "" || expected[key] === found?.[key]) continue;
    throw refuse(
      found === undefined
        ? `cannot verify the ${noun} ID of ${unit}: check that it is the right service, and run the command on its host without IDs`
        : `${unit} belongs to ${noun} ${found[key]}, not ${expected[key]}: check the host, and name the right service with --unit`,
    );
  }
}

interface EtcdProgram {
  readonly version?: string | undefined;
  /** etcd prints no version if the service gives it one of Kvorum's own flags. */
  readonly unknownFlag?: string | undefined;
}

/** Returns neither property if the service's own program is missing, or is Kvorum under etcd's name. */
async function probeEtcd({ service, etcdCommand }: Host): Promise<EtcdProgram> {
  const { isOk, lines } = await service.runOnce(withEtcdFlags(etcdCommand, "--version"));
  const read = (pattern: RegExp): string | undefined => pattern.exec(lines.join("\n"))?.[1];
  if (!isOk) return { unknownFlag: read(/^flag provided but not defined: -+(\S+)/m) };
  if (lines.some((line) => line.startsWith("Kvorum"))) return {};
  return { version: read(/^etcd Version: (\S+)/m) };
}

/** etcd would otherwise start without the changes that were made in the drop-in, such as another data directory. */
function checkSameFlags({ etcdCommand, kvorumCommand = "" }: Host): void {
  const normalize = (command = ""): string =>
    command.replace(ALL_AT_ONCE, "").replaceAll(/\s+/g, " ");
  if (normalize(kvorumCommand) === normalize(replaceEtcd(etcdCommand, PROGRAM))) return;
  throw refuse(
    "the ExecStart of Kvorum's drop-in has other flags than etcd's own: give both the same " +
      "(systemctl cat shows them), and run systemctl daemon-reload",
  );
}

/** The package may have been upgraded or removed since the switch. */
async function checkEtcdVersion(host: Host, needed: string | undefined): Promise<string> {
  const { version: installed, unknownFlag } = await probeEtcd(host);
  if (unknownFlag !== undefined) {
    throw refuse(
      `etcd has no flag --${unknownFlag}: remove it from the settings of ${host.service.id}`,
    );
  }
  if (installed?.startsWith(needed === undefined ? "" : `${needed}.`) === true) return installed;
  throw refuse(
    `the service's own program is ${installed ? `etcd ${installed}` : "not etcd"}: ` +
      `install etcd${needed ? ` ${needed}` : ""} there`,
  );
}

const listPeerChecks = ({ checks = [] }: Inspection): DryRunCheck[] =>
  checks.filter(({ subject }) => subject === "peers");

/** If no roll has prepared the hosts, each peer can fail one dry run by stopping in the middle of it. */
async function inspectBesideStoppingPeers({ service }: Host, command: string): Promise<Inspection> {
  for (let repeated = 0; ; repeated++) {
    const found = await inspect(service, command);
    const isPeerFailure = found.checks?.some(
      ({ subject, result }) => result === "failed" && ["peers", "cluster"].includes(subject),
    );
    if (!isPeerFailure || repeated >= listPeerChecks(found).length) return found;
  }
}

type Checked = Pick<Prepared, "lines"> & Pick<CommitRecord, "awaitedPeers">;

async function checkRevert(
  host: Host,
  request: Request,
  command: string,
  found: Inspection,
): Promise<Checked> {
  const outcome = await inspect(host.service, command, "--dry-run --revert-to-etcd");
  requirePassed(outcome);
  const version = await checkEtcdVersion(host, outcome.etcdVersion);
  const usage = request.usage ?? { hasAuth: command.includes(ALL_AT_ONCE), hasAlarm: false };
  const leavesPeers =
    !request.isAllAtOnce && found.contents === "kvorum" && listPeerChecks(found).length > 0;
  if (!leavesPeers || !findEtcdVersionProblem(version, "voter", usage)) return outcome;
  const problem = `Kvorum members would ignore etcd ${version}, so ${REVERT_TOGETHER}`;
  // The dry run has the same command line on both routes.
  if (request.isDryRun) return { lines: [`Note: ${problem}`, ...outcome.lines] };
  // Only a roll states its route. A script may be running this command on all hosts at once.
  const awaitedPeers = listPeerChecks(found).map(({ peerUrls }) =>
    peerUrls?.find((url) => url.startsWith("http")),
  );
  if (request.expected.memberId === "" && awaitedPeers.every((url) => url !== undefined)) {
    return { lines: outcome.lines, awaitedPeers };
  }
  throw refuse(problem);
}

async function checkSwitch(
  host: Host,
  request: Request,
  found: Inspection,
): Promise<readonly string[]> {
  // The dry run learns the release only from peers, which on this route may have stopped already.
  const version = request.isAllAtOnce ? (await probeEtcd(host)).version : undefined;
  const problem = version && findEtcdConversionProblem(version);
  if (problem) throw refuse(problem);
  requirePassed(found);
  return found.lines;
}

/** Resolves to the URLs at which etcd requires a certificate. */
async function examineEtcd(
  host: Host,
  { dataDir = "", checks = [] }: Inspection,
): Promise<string[]> {
  await checkOwner(await host.service.getPid(), dataDir);
  const urls = checks.flatMap(({ heldUrl }) => heldUrl ?? []);
  return filterByAccess(urls, "rejected");
}

async function requireRunningEtcd({ service }: Host): Promise<void> {
  const program = await service.getProgram();
  if (program === undefined) {
    throw commandError(
      `${service.id} is not running: start it, or name etcd's service with --unit`,
    );
  }
  if (!program.startsWith("etcd")) {
    throw commandError(
      `${service.id} runs ${program} and not etcd itself: name etcd's service with --unit, or change the program by hand`,
    );
  }
}

/** `previous` is the record of a commit that has not finished. */
export async function prepare(
  host: Host,
  request: Request,
  previous: CommitRecord | undefined,
): Promise<Prepared> {
  const { service, etcdCommand, kvorumCommand } = host;
  const { direction, isAllAtOnce } = request;
  const isSwitch = direction === "switch";
  const command =
    kvorumCommand ?? replaceEtcd(etcdCommand, PROGRAM + (isAllAtOnce ? ALL_AT_ONCE : ""));
  if (command === undefined) {
    await requireRunningEtcd(host);
    throw commandError(
      `the ExecStart of ${service.id} does not name etcd: change the program by hand`,
    );
  }
  if (!isSwitch && kvorumCommand !== undefined) checkSameFlags(host);
  const found = await (isSwitch && isAllAtOnce
    ? inspectBesideStoppingPeers(host, command)
    : inspect(service, command));
  // The data stays converted if someone deletes the drop-in.
  const hasLostDropIn =
    kvorumCommand === undefined &&
    (found.contents === "kvorum" || found.contents === "converting") &&
    Object.values(await probeEtcd(host)).some(Boolean);
  const isOnEtcd = kvorumCommand === undefined && !hasLostDropIn;
  if (isOnEtcd && (isSwitch || previous === undefined)) await requireRunningEtcd(host);
  if (isOnEtcd && isSwitch) await checkRunningProcess(host, await service.getPid());
  const identity = found.identity ?? previous?.identity;
  // A failed dry run explains a missing identity better.
  const hasExpectedId = Object.values(request.expected).some(Boolean);
  const needsPlan = isSwitch || (hasExpectedId && found.contents !== "converting");
  if (needsPlan && identity === undefined) requirePassed(found);
  checkIdentity(service.id, identity, request.expected);

  let checked: Checked = { lines: [`${service.id} already runs etcd`] };
  if (isSwitch) checked = { lines: await checkSwitch(host, request, found) };
  else if (!isOnEtcd) checked = await checkRevert(host, request, command, found);
  const { lines, awaitedPeers } = checked;
  const dependents = [
    ...new Set([...(await service.listDependents()), ...(previous?.dependents ?? [])]),
  ];
  const notes = [
    hasLostDropIn &&
      `Warning: ${service.dropInPath} is missing, so ${service.id} cannot start until migrate switch or migrate revert has run`,
    (isSwitch ? !hasLostDropIn && found.contents === "kvorum" : isOnEtcd) &&
      `There is nothing to convert, so migrate ${direction} only restarts ${service.id}`,
    dependents.length > 0 &&
      `These units stop with ${service.id}, and are started again afterward: ${dependents.join(", ")}`,
  ];
  return {
    record: {
      format: 1,
      direction,
      identity,
      command: isSwitch || !isOnEtcd ? command : undefined,
      dataDir: found.dataDir,
      dependents,
      awaitedPeers,
      protectedUrls:
        isSwitch && isOnEtcd ? await examineEtcd(host, found) : (previous?.protectedUrls ?? []),
    },
    lines: [...lines, ...notes.filter((note) => note !== false)],
    lacksSpaceToRevert:
      isOnEtcd && isSwitch && (found.checks ?? []).some((check) => check.lacksSpaceToRevert),
  };
}
