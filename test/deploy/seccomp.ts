/** Applies the seccomp filter of deploy/kvorum.service. systemd expands its groups, and the kernel enforces it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../harness/run-command.ts";
import { deployDir } from "./dockerfile.ts";

/** Returns every value that the unit file assigns to a setting, in order. */
function unitSetting(name: string): string[] {
  const unit = readFileSync(join(deployDir, "kvorum.service"), "utf8");
  return unit.match(new RegExp(`(?<=^${name}=).*`, "gm")) ?? [];
}

async function allowedSyscalls(): Promise<string[]> {
  const { stdout } = await runCommand("systemd-analyze", ["syscall-filter"]);
  const groups = stdout
    .split(/^(?=[@#])/m)
    .map((group) => group.replaceAll(/#.*/g, "").trim().split(/\s+/));
  const expand = (word: string): string[] => {
    if (!word.startsWith("@")) return [word];
    const group = groups.find(([name]) => name === word);
    if (group === undefined) throw new Error(`systemd has no system call group ${word}`);
    return group.slice(1).flatMap(expand);
  };
  const allowed = new Set(expand("@default"));
  for (const value of unitSetting("SystemCallFilter")) {
    for (const call of value.replace("~", "").split(" ").flatMap(expand)) {
      if (value.startsWith("~")) allowed.delete(call);
      else allowed.add(call);
    }
  }
  return [...allowed];
}

/** Returns a command prefix that applies the unit's filter and also blocks the system calls in `denied`. */
export async function unitFilterCommand(denied: readonly string[] = []): Promise<string[]> {
  const calls = (await allowedSyscalls()).filter((call) => !denied.includes(call));
  const variables = unitSetting("Environment").filter((value) => value.startsWith("KVORUM_"));
  return filterCommand(calls, variables, unitSetting("SystemCallErrorNumber").at(-1));
}

/** Returns a command prefix with the filter of a hardened unit of etcd, which kills the process for a denied call. */
export async function killingFilterCommand(): Promise<string[]> {
  const calls = (await allowedSyscalls()).filter((call) => call !== "setpriority");
  // Node.js 20 makes these calls as it starts, so a dry run finds their lack.
  return filterCommand([...calls, "pkey_alloc", "pkey_free", "pkey_mprotect"], []);
}

function filterCommand(
  calls: readonly string[],
  variables: readonly string[],
  error?: string,
): string[] {
  const policy = {
    calls,
    families: unitSetting("RestrictAddressFamilies").flatMap((value) => value.split(" ")),
    error,
  };
  return [
    "env",
    "INVOCATION_ID=1",
    ...variables,
    "python3",
    join(import.meta.dirname, "seccomp-exec.py"),
    JSON.stringify(policy),
  ];
}

const LOAD_EMPTY_FILTER = `
import ctypes
lib = ctypes.CDLL("libseccomp.so.2")
lib.seccomp_init.restype = ctypes.c_void_p
assert lib.seccomp_load(ctypes.c_void_p(lib.seccomp_init(0x7FFF0000))) == 0
`;

/** Returns why the filter cannot be applied on this host, or false if it can. */
export async function seccompSkipReason(): Promise<string | false> {
  const succeeds = (program: string, ...args: string[]): Promise<boolean> =>
    runCommand(program, args).then(
      ({ code }) => code === 0,
      () => false,
    );
  if (!(await succeeds("systemd-analyze", "syscall-filter"))) {
    return "needs systemd-analyze (Debian package systemd)";
  }
  return (
    !(await succeeds("python3", "-c", LOAD_EMPTY_FILTER)) &&
    "needs python3, libseccomp and a kernel with seccomp"
  );
}
