/** Checks what a member needs from its host: directories, disk space, keys, log files and ports. */
import { access, constants, lstat, readFile, realpath } from "node:fs/promises";
import { dirname } from "node:path";
import { clientListenUrls } from "../../config/config.ts";
import { openTokenSigner } from "../jwt.ts";
import { listenAddresses } from "../listen-addresses.ts";
import { tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { toError } from "../../base/lib/error-code.ts";
import { joinHostPort } from "../../base/lib/member-url.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import { hasLiveListener, listen, ListenError } from "../../transport/rpc/listener.ts";
import { checkEngine } from "../../store/storage/engines.ts";
import { type Finding, obstacle, ok, type StartupContext, warning } from "./context.ts";
import type { DirectoryState } from "./observe-directory.ts";
import type { StartPlan } from "./plan.ts";
import { overlaps } from "./overlaps.ts";

const MIB = 1024 * 1024;
/** For the first WAL segments and the first checkpoint. */
const START_BYTES = 16 * MIB;
/** Beside a copy of etcd's database: for the log, the engine's own files and the member's first writes. */
const SPARE_BYTES = 128 * MIB;
const LOG_STREAMS = ["default", "stderr", "stdout", "systemd/journal"];

const formatBytes = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`;

async function findExisting(fs: FileSystem, path: string): Promise<string> {
  const isFound = dirname(path) === path || (await tryStat(fs, path)) !== undefined;
  return isFound ? path : findExisting(fs, dirname(path));
}

async function checkWritable(path: string, flag: string, existing: string): Promise<void> {
  await access(existing, constants.W_OK).catch((cause: unknown) => {
    throw new StartError(`cannot write to ${path} (fix it, or choose another ${flag})`, { cause });
  });
}

export async function verifyDisk(context: StartupContext, plan: StartPlan): Promise<Finding[]> {
  const { config, env, dataDir, walDir } = context;
  const { fs } = env;
  await checkEngine(env, dataDir, config.storageEngine);
  if (plan.kind === "convert") await checkMovable(`${dataDir}/member/snap`);
  const copyBytes = getCopyBytes(plan);
  const spareBytes = copyBytes === 0 ? START_BYTES : SPARE_BYTES;
  const findings: Finding[] = [];
  for (const [flag, shown, path, needed] of [
    ["--data-dir", dataDir, `${dataDir}/member`, copyBytes + spareBytes],
    ["--wal-dir", walDir, walDir, spareBytes],
  ] as const) {
    const existing = await findExisting(fs, path);
    await checkWritable(shown, flag, existing);
    const space = await fs.space?.(existing).catch(() => undefined);
    if (space === undefined || space.totalBytes === 0) continue;
    const text = `${shown} has ${formatBytes(space.freeBytes)} free, and the member needs ${formatBytes(needed)}`;
    const remedy = plan.kind === "convert" ? ", or defragment etcd" : "";
    if (space.freeBytes < needed) return [obstacle(`${text}: free some space${remedy}`)];
    if (path !== walDir || config.flags["wal-dir"] !== "") findings.push(ok(text));
    // etcd's outdated files stay until the way back has written and verified the new ones.
    if (
      plan.kind === "convert" &&
      space.freeBytes < 2 * needed &&
      findings.every(({ level }) => level === "ok")
    ) {
      const total = formatBytes(2 * needed);
      findings.push({
        ...warning(
          `converting and going back to etcd take ${total} in ${shown}: free some space${remedy}`,
        ),
        facts: { lacksSpaceToRevert: true },
      });
    }
  }
  const owner = (await tryStat(fs, `${dataDir}/member`))?.uid ?? fs.uid;
  if (context.isDryRun && owner !== fs.uid) {
    const remedy = "to check file permissions, run this as the member's user";
    findings.push(warning(`${dataDir} belongs to user ${owner}, not ${fs.uid}: ${remedy}`));
  }
  return findings;
}

/** A conversion moves this directory only after it has locked etcd out. */
async function checkMovable(path: string): Promise<void> {
  await checkWritable(path, "--data-dir", path);
  const [own, parent] = await Promise.all([lstat(path), lstat(`${dirname(path)}/.`)]);
  if (own.isDirectory() && own.dev === parent.dev && !(await isMountPoint(path))) return;
  throw new StartError(
    `${path} is a mount point or a symbolic link: move its files to an ordinary directory at that path`,
  );
}

/** A bind mount has the device of its source, so only Linux's table reveals it. */
async function isMountPoint(path: string): Promise<boolean> {
  const table = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  const escaped = (await realpath(path)).replaceAll(" ", "\\040");
  return table.split("\n").some((line) => line.split(" ")[4] === escaped);
}

function getCopyBytes(plan: StartPlan): number {
  // A shadow member keeps etcd's snapshot in a file while it imports it.
  if (plan.kind === "shadow") return 2 * plan.target.databaseBytes;
  return plan.kind === "convert" ? plan.member.header.bytes : 0;
}

export async function verifyKeys({ config, env }: StartupContext): Promise<Finding[]> {
  const signer = await openTokenSigner(config.authToken, env);
  return signer === undefined ? [] : [ok("the keys of --auth-token are usable")];
}

export async function verifyLogs({ config, env, isDryRun }: StartupContext): Promise<Finding[]> {
  const { "audit-log": auditLog, "log-outputs": outputs } = config.flags;
  // A start has opened its log files already.
  const files = isDryRun ? outputs.filter((name) => !LOG_STREAMS.includes(name)) : [];
  for (const path of files) {
    const existing = await findExisting(env.fs, path);
    const isCreatable = existing === path || config.logRotation !== undefined;
    await checkWritable(path, "--log-outputs", isCreatable ? existing : dirname(path));
  }
  if (auditLog !== "") {
    const { checkAuditPath } = await import("../../features/audit/audit-file.ts");
    checkAuditPath(auditLog, { creates: false });
    files.push(auditLog);
  }
  return files.map((path) => ok(`${path} is writable`));
}

/** A start reports an unreachable archive while it serves, so it does not wait for this. */
export async function verifyArchive(context: StartupContext, plan: StartPlan): Promise<Finding[]> {
  const { url } = context.config.backup;
  if (url === undefined || !context.isDryRun) return [];
  const { holdsTimelines } = await import("../auto-join.ts");
  try {
    const hasBackups = await holdsTimelines(url, context.env);
    if (!hasBackups || plan.kind !== "bootstrap") return [ok(`${url.text} is readable`)];
    const remedy = 'to keep that data, run "kvorumctl backup restore" instead';
    return [warning(`${url.text} holds backups, but this member would start empty: ${remedy}`)];
  } catch (error) {
    return [obstacle(`cannot read ${url.text} (check --backup-to): ${toError(error).message}`)];
  }
}

/** Only a dry run needs this. A start binds its ports before it changes anything, and keeps them. */
export async function verifyListeners(
  { config, env: { fs } }: StartupContext,
  { user }: DirectoryState,
): Promise<Finding[]> {
  const groups = [config.flags["listen-peer-urls"], clientListenUrls(config)];
  const addresses = groups.flatMap((urls) => listenAddresses(urls, { fs, secure: undefined }));
  await using listeners = new AsyncDisposableStack();
  const findings: Finding[] = [];
  for (const address of addresses) {
    const { url, socketPath } = address;
    try {
      if (socketPath !== "" && (await hasLiveListener(socketPath))) {
        throw new ListenError(address, Object.assign(new Error(), { code: "EADDRINUSE" }));
      }
      if (socketPath !== "") await checkWritable(socketPath, "URL", dirname(socketPath));
      else {
        const listener = await listen(address, (socket) => socket.destroy());
        listeners.defer(() => listener.close());
      }
      findings.push(ok(`${url} is available`));
    } catch (error) {
      const isInUse = error instanceof ListenError && error.code === "EADDRINUSE";
      const isHeld =
        socketPath === "" ? user?.listeners?.some((held) => overlaps(held, address)) : undefined;
      if (!isInUse || user === undefined || isHeld === false) throw error;
      const text = `${url} is held by the running member`;
      const finding = isHeld ? ok(text) : warning(`${text}, or by another process`);
      findings.push({ ...finding, facts: { heldUrl: url } });
    }
  }
  for (const held of user?.listeners ?? []) {
    if (addresses.some((address) => overlaps(address, held))) continue;
    const text = joinHostPort(held.hostname, held.port);
    findings.push(warning(`the running member listens on ${text}, but these settings do not`));
  }
  return findings;
}

/** A unit with `Type=notify` would never become active. */
export async function verifyNotification({ input }: StartupContext): Promise<Finding[]> {
  if (!input.env["NOTIFY_SOCKET"]) return [];
  try {
    (await import("../../base/env/unix-datagram.ts")).loadKoffi();
    return [ok("the member can report its readiness")];
  } catch (error) {
    const [reason] = toError(error).message.split("\n");
    const remedy = "install Kvorum with its optional dependencies, or set Type=simple";
    return [obstacle(`the member cannot report its readiness (${reason}): ${remedy}`)];
  }
}
