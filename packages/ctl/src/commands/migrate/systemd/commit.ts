/**
 * The second phase of `migrate switch` and `migrate revert`, which runs in a unit of its own. It can be repeated from the
 * beginning after a crash at any point.
 */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { canonicalHost } from "@kvorum/proto";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { commandError } from "../../../ctl-error.ts";
import { FAST_POLL_MS, FASTEST_POLL_MS, pause } from "../../../io/pause.ts";
import { filterByAccess } from "./anonymous-access.ts";
import type { CommitFiles, CommitRecord } from "./commit-files.ts";
import { tryLock, type Unlock } from "./host-lock.ts";
import { type Host, inspect, logOf, openHost, REVERT_TOGETHER, StepError } from "./host.ts";
import { type Service, systemctl } from "./service.ts";
import { formatDropIn, isNotifyService, withKvorumFlags } from "./unit-file.ts";

/** Without `Type=notify`, a service counts as running at once, so it must keep running for this many polls. */
const STABLE_POLLS = 8;
/** `--adopt-all-at-once` waits as long for the other members. */
const PEER_WAIT_MS = 60_000;
const RETRY = "fix the cause, and run this command again";

interface Commit extends Host {
  readonly record: CommitRecord;
  readonly files: CommitFiles;
  /** Lets another command replace this commit, once it only waits for a quorum that may never come. */
  readonly unlock: Unlock;
}

/** Resolves to false if the service stops, or else to the first verdict of `judge`. */
async function restart(
  service: Service,
  judge: (isRunning: boolean) => Promise<boolean | undefined>,
): Promise<boolean> {
  await service.restart();
  for (let running = 0; ; await pause(FAST_POLL_MS)) {
    const state = await service.getState();
    if (state === "stopped") return false;
    // etcd's own start timeout may pass while the other members are still converting.
    if (state === "timed-out") await service.restart();
    running = state === "running" ? running + 1 : 0;
    const verdict = await judge(running >= (isNotifyService(service.settings) ? 1 : STABLE_POLLS));
    if (verdict !== undefined) return verdict;
  }
}

function restartAsItIs({ service, unlock }: Commit): Promise<boolean> {
  return restart(service, async (isRunning) => {
    await unlock();
    return isRunning || undefined;
  });
}

/** Starts etcd again if its files are untouched. Resolves only if they are converted, and Kvorum starts at the second attempt. */
async function recoverSwitch(commit: Commit, cause: string, mayRevert: boolean): Promise<void> {
  const { service } = commit;
  // The service may restart itself, and begin the conversion after the check.
  await service.stop();
  const { contents } = await inspect(service, commit.record.command!);
  if (contents !== "etcd" && !hasEtcdFilesOnly(commit)) {
    if (await restartAsItIs(commit)) return;
    if (!mayRevert) {
      await service.stop();
      throw commandError(`${cause}; ${service.id} is stopped: ${RETRY}`);
    }
    await revert(commit);
    throw commandError(`${cause}; the data was converted back, and etcd runs again`);
  }
  await service.removeDropIns();
  const state = (await restartAsItIs(commit)) ? "runs again" : "does not start either";
  throw commandError(`${cause}; nothing was converted, and etcd ${state}`);
}

/** A dry run would compete with the starting member for etcd's lock. A sandbox may hide all of these files. */
const hasFile = ({ record }: Commit, name: string): boolean =>
  existsSync(`${record.dataDir}/member/${name}`);

const hasEtcdFilesOnly = (commit: Commit): boolean =>
  hasFile(commit, "snap/db") && !hasFile(commit, "adopting") && !hasFile(commit, "STORE");

async function switchToKvorum(commit: Commit, command: string): Promise<void> {
  const { service, record, files } = commit;
  // Members that convert together may ignore a single etcd, and one that was converted earlier would lose its history.
  const mayRevert = hasEtcdFilesOnly(commit) && !command.includes("--adopt-all-at-once");
  if (commit.kvorumCommand === undefined) {
    await service.writeDropIn(formatDropIn(service.settings, command));
  }
  let cause = `kvorum exited: see ${logOf(service.id)}`;
  const judge = async (isRunning: boolean): Promise<boolean | undefined> => {
    if (hasEtcdFilesOnly(commit)) {
      if ((await files.read("abort")) === undefined) return undefined;
      cause = "the switch has failed on another host";
      return false;
    }
    if (hasFile(commit, "STORE")) await commit.unlock();
    else if (!isRunning || (await inspect(service, command)).contents !== "kvorum") {
      return undefined;
    }
    return isRunning || undefined;
  };
  if (!(await restart(service, judge))) await recoverSwitch(commit, cause, mayRevert);
  const [exposed] = await filterByAccess(record.protectedUrls, "served");
  if (exposed === undefined) return;
  await revert(commit);
  throw commandError(
    `Kvorum served ${exposed} without the certificate that etcd required, so etcd runs again: check the service's TLS settings`,
  );
}

/** An unreachable peer may still be running, so only a refused connection counts. */
async function isRefused(url: string, signal: AbortSignal): Promise<boolean> {
  const { hostname, port, protocol } = new URL(url);
  const defaultPort = protocol === "https:" ? 443 : 80;
  const host = canonicalHost(hostname);
  const socket = connect({ host, port: Number(port || defaultPort), ...TCP_OPTIONS });
  try {
    await once(socket, "connect", { signal });
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
  } finally {
    socket.destroy();
  }
}

/**
 * Lets hosts that no roll coordinates find out that all of them have stopped their members. Resolves to true once each
 * of the peer URLs has refused a connection, or to false when `signal` aborts.
 */
async function waitForStoppedPeers(urls: readonly string[], signal: AbortSignal): Promise<boolean> {
  const waitFor = async (url: string): Promise<boolean> => {
    // A peer stays down at least while a new process converts its data, which takes far longer than this interval.
    for (; !signal.aborted; await pause(FASTEST_POLL_MS))
      if (await isRefused(url, signal)) return true;
    return false;
  };
  return (await Promise.all(urls.map(waitFor))).every(Boolean);
}

/** Stops the member, and starts it again unless all of its peers stop too. */
async function stopWithPeers(commit: Commit, urls: readonly string[]): Promise<void> {
  const { service, record, files } = commit;
  // The peers start etcd once this member stops listening, so the wait must begin before that.
  const [haveStopped] = await Promise.all([
    waitForStoppedPeers(urls, AbortSignal.timeout(PEER_WAIT_MS)),
    service.stop(),
  ]);
  if (haveStopped) return files.write("record", { ...record, awaitedPeers: undefined });
  if (commit.kvorumCommand === undefined) {
    await service.writeDropIn(formatDropIn(service.settings, record.command!));
  }
  const state = (await restartAsItIs(commit)) ? "runs Kvorum again" : "is stopped";
  throw commandError(
    `the other members have not stopped, so nothing was converted, and ${service.id} ${state}; ${REVERT_TOGETHER}`,
  );
}

async function revert(commit: Commit): Promise<void> {
  const { service, record } = commit;
  if (record.awaitedPeers !== undefined) await stopWithPeers(commit, record.awaitedPeers);
  if (record.command !== undefined) {
    await service.stop();
    const { isOk, lines } = await service.runOnce(
      withKvorumFlags(record.command, "--revert-to-etcd"),
    );
    if (!isOk) {
      const isRunning = record.direction === "revert" && (await restartAsItIs(commit));
      const state = isRunning ? "runs again" : "is stopped";
      throw new StepError(
        `the data was not converted back, and ${service.id} ${state}: ${RETRY}`,
        lines,
      );
    }
    await service.removeDropIns();
  }
  if (!(await restartAsItIs(commit))) throw commandError(`etcd exited: see ${logOf(service.id)}`);
}

/** Resolves to the units that are not running. */
async function startDependents({
  service,
  record: { dependents },
}: Commit): Promise<readonly string[]> {
  if (dependents.length === 0 || (await service.getState()) !== "running") return dependents;
  const start = async (unit: string): Promise<string[]> => {
    await systemctl("reset-failed", "--", unit).catch(() => undefined);
    return systemctl("start", "--", unit).then(
      () => [],
      () => [unit],
    );
  };
  return (await Promise.all(dependents.map(start))).flat();
}

async function apply(commit: Commit): Promise<void> {
  const { direction, command } = commit.record;
  const change = direction === "switch" ? switchToKvorum(commit, command!) : revert(commit);
  let failure = await change.then(
    () => undefined,
    (error: unknown) => error as Error,
  );
  const stopped = await startDependents(commit);
  if (stopped.length > 0) {
    failure ??= commandError(`the ${direction} is complete`);
    failure.message += `; units that depend on ${commit.service.id} are stopped: run systemctl start ${stopped.join(" ")}`;
  }
  if (failure !== undefined) throw failure;
}

/** Has no deadline, because the host must return to etcd however late Kvorum gives up. */
export async function finishCommit(unit: string, files: CommitFiles): Promise<void> {
  let unlock: Unlock | undefined;
  while ((unlock = await tryLock(files.path("commit-lock"))) === undefined)
    await pause(FAST_POLL_MS);
  const record = await files.read("record");
  if (record === undefined) return unlock();
  try {
    await apply({ ...(await openHost(unit)), record, files, unlock });
    await files.write("result", {});
  } catch (error) {
    const lines = error instanceof StepError ? error.lines : [];
    await files.write("result", { error: (error as Error).message, lines });
    throw error;
  } finally {
    await files.remove();
    await unlock();
  }
}
