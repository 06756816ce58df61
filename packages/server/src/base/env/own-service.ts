/** Describes the systemd service in which this process runs. systemd sets INVOCATION_ID for each one. */
import { readProc } from "@kvorum/proto/unix";

/**
 * A unit's `SystemCallFilter=` kills the process for a denied call unless the unit has `SystemCallErrorNumber=`. A process
 * cannot read its filter, so it must leave out optional calls unless its unit declares that they only fail.
 */
export function mayDeniedCallKill(): boolean {
  const { INVOCATION_ID, KVORUM_SECCOMP_ERRNO } = process.env;
  if (INVOCATION_ID === undefined || KVORUM_SECCOMP_ERRNO === "1") return false;
  return !/^Seccomp:\s+0$/m.test(readProc("self", "status"));
}

function readServiceName(): string | undefined {
  const { INVOCATION_ID, SYSTEMD_EXEC_PID } = process.env;
  // The jobs of a service such as cron inherit its variables and its cgroup.
  const isMain =
    SYSTEMD_EXEC_PID === undefined
      ? process.ppid === 1
      : [process.pid, process.ppid].includes(Number(SYSTEMD_EXEC_PID));
  if (INVOCATION_ID === undefined || !isMain) return undefined;
  return /\/([^/\n]+)\.service$/m.exec(readProc("self", "cgroup"))?.[1];
}

/** A member that has replaced etcd keeps the name of etcd's service. */
export const SERVICE_NAME: string | undefined = readServiceName();
