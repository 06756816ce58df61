/** Compares the running etcd with the process that its service would start now, whose settings Kvorum will get. */
import { readdir, readFile, readlink, realpath, stat } from "node:fs/promises";
import { uptime } from "node:os";
import { refuse } from "../../../ctl-error.ts";
import { tryStat } from "../../../io/file-identity.ts";
import { type Host } from "./host.ts";
import { findEtcd, replaceEtcd } from "./unit-file.ts";

export interface Invocation {
  readonly args: readonly string[];
  /** Each has the form NAME=VALUE. */
  readonly variables: readonly string[];
}

/** /proc counts in hundredths of a second. */
const TICK_MS = 10;
const CLOCK_ERROR_MS = 1_000;
const MARKER = "kvorum-arguments:";

/** Names no value, because one may be a secret. */
export function describeDifference(running: Invocation, next: Invocation): string | undefined {
  const listChanged = (key: keyof Invocation, name: RegExp): string => {
    const changed = [...running[key], ...next[key]].filter(
      (word) => running[key].includes(word) !== next[key].includes(word),
    );
    return [...new Set(changed.flatMap((word) => name.exec(word)?.[0] ?? []))].join(", ");
  };
  if (running.args.join(" ").trim() !== next.args.join(" ").trim()) {
    const flags = listChanged("args", /^--[a-z\d-]+/);
    return `other arguments${flags && ` (${flags})`}`;
  }
  const variables = listChanged("variables", /^ETCD_\w+/);
  return variables === "" ? undefined : `other variables (${variables})`;
}

/** systemd and any shell expand the command line themselves, with other programs in etcd's place. */
async function readNextInvocation({ service, etcdCommand }: Host): Promise<Invocation> {
  const run = (program: string) => service.runOnce(replaceEtcd(etcdCommand, program)!);
  const [echo, env] = [await run(`/bin/echo ${MARKER}`), await run("/bin/sh -c /usr/bin/env sh")];
  const line = echo.lines.find((each) => each.startsWith(MARKER));
  if (line === undefined || !env.isOk) {
    throw refuse(
      `cannot verify the settings of ${service.id}, because it cannot run /bin/echo and /bin/sh: change the program by hand`,
    );
  }
  return { args: line.split(" ").slice(1), variables: env.lines };
}

async function checkConfigFile(
  { service }: Host,
  proc: string,
  { args, variables }: Invocation,
): Promise<void> {
  const pattern = /(?:^|\0)(?:--?config-file[=\0]|ETCD_CONFIG_FILE=)([^\0]+)/;
  const path = pattern.exec([...args, ...variables].join("\0"))?.[1];
  if (path === undefined) return;
  const { mtimeMs } = await stat(`${proc}/${path.startsWith("/") ? "root" : "cwd"}/${path}`).catch(
    () => stat(path),
  );
  const startTicks = (await readFile(`${proc}/stat`, "utf8")).split(") ").at(-1)!.split(" ")[19];
  const startMs = Date.now() - uptime() * 1000 + Number(startTicks) * TICK_MS;
  if (mtimeMs <= startMs + CLOCK_ERROR_MS) return;
  throw refuse(`${path} has changed since etcd read it: review it, and restart ${service.id}`);
}

export async function checkRunningProcess(host: Host, pid: string): Promise<void> {
  const { id } = host.service;
  const proc = `/proc/${pid}`;
  const program = (await readlink(`${proc}/exe`)).replace(/ \(deleted\)$/, "");
  const named = findEtcd(host.etcdCommand) ?? "";
  if (named.startsWith("/") && (await realpath(named).catch(() => program)) !== program) {
    throw refuse(
      `${id} starts ${named} but runs ${program}, so Kvorum would lose any settings that a script adds: ` +
        "put etcd itself and all its flags in ExecStart and restart the service, or change the program by hand",
    );
  }
  const running = {
    args: (await readFile(`${proc}/cmdline`, "utf8")).split("\0").slice(1, -1),
    variables: (await readFile(`${proc}/environ`, "utf8")).replaceAll("\0", "\n").split("\n"),
  };
  const difference = describeDifference(running, await readNextInvocation(host));
  if (difference !== undefined) {
    throw refuse(
      `the running etcd has ${difference} than ${id} would give Kvorum: put the intended ones in the service, and restart it`,
    );
  }
  await checkConfigFile(host, proc, running);
}

/** The way back deletes these files, and requires their owner. */
export async function checkOwner(pid: string, dataDir: string): Promise<void> {
  const uid = Number(/^Uid:\s+(\d+)/m.exec(await readFile(`/proc/${pid}/status`, "utf8"))?.[1]);
  if (uid === 0) return;
  const memberDir = `/proc/${pid}/root${dataDir}/member`;
  // The dry run has read the directory, so it is only out of this process's reach.
  const names = await readdir(memberDir, { recursive: true }).catch(() => []);
  for (const name of [
    "",
    ...names.filter((each) => /^(?:snap|wal)\b(?!.*lost\+found)/.test(each)),
  ]) {
    const owner = Number((await tryStat(`${memberDir}/${name}`))?.uid ?? uid);
    if (owner === uid) continue;
    throw refuse(
      `${dataDir}/member/${name} belongs to user ${owner}, and the service runs as ${uid}: run chown -R ${uid} ${dataDir}/member`,
    );
  }
}
