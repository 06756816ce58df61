/** How each way to start a process and each signal affect etcd's programs, and where Kvorum's differ. */
import { constants } from "node:os";

export type Role = "member" | "client";

export interface Way {
  readonly name: string;
  /** A line of bash that runs "$@" and has its status. Its stdin is a socket, and its output goes to a file. */
  readonly script: string;
  readonly ignores?: readonly NodeJS.Signals[];
  /** With `closing`, the terminal delivers SIGHUP instead of kill(2). */
  readonly terminal?: "closing";
  readonly isInit?: boolean;
  /** Starts the launcher of the npm package instead of the archive's. */
  readonly isNpm?: boolean;
}

export const WAYS: readonly Way[] = [
  { name: "in the foreground", script: '"$@"' },
  { name: "in the background", script: '"$@" & wait $!', ignores: ["SIGINT"] },
  { name: "under nohup", script: 'nohup "$@"', ignores: ["SIGHUP"] },
  { name: "under nohup, from npm", script: 'nohup "$@"', ignores: ["SIGHUP"], isNpm: true },
  { name: "on a closing terminal", script: '"$@" <>/dev/tty >&0 2>&0', terminal: "closing" },
  {
    name: "under nohup on a closing terminal",
    script: 'nohup "$@" </dev/tty',
    ignores: ["SIGHUP"],
    terminal: "closing",
  },
  { name: "on a shared pipe", script: 'set -o pipefail; : | "$@" 2>&1 | cat' },
  { name: "with closed standard descriptors", script: '"$@" <&- >&- 2>&-' },
  { name: "as PID 1", script: 'unshare --pid --fork --kill-child "$@"', isInit: true },
];

const { signals } = constants;
const SIGRTMIN = 34;
export const SIGRTMAX = 64;
/** The first two cannot be caught, and the C library reserves the others. */
const UNCATCHABLE = [signals.SIGKILL, signals.SIGSTOP, 32, 33];

export const CATCHABLE: readonly number[] = Array.from(
  { length: SIGRTMAX },
  (_, index) => index + 1,
).filter((signal) => !UNCATCHABLE.includes(signal));

const numbers = (...names: NodeJS.Signals[]): number[] => names.map((name) => signals[name]);
const TERMINATING = numbers("SIGHUP", "SIGINT", "SIGTERM");
const FAULTS = numbers("SIGILL", "SIGTRAP", "SIGABRT", "SIGBUS", "SIGFPE", "SIGSEGV");
const THROWN = [...numbers("SIGQUIT", "SIGSTKFLT", "SIGSYS"), ...FAULTS];

/** The status that a shell reports, or that the program continues. */
export type Outcome = number | "continues";

const defaultAction = (signal: number, way: Way): Outcome =>
  way.isInit === true ? "continues" : 128 + signal;

export function etcdOutcome(role: Role, way: Way, signal: number): Outcome {
  if (role === "member" && numbers("SIGINT", "SIGTERM").includes(signal)) {
    return way.isInit === true ? 0 : 128 + signal;
  }
  if (numbers(...(way.ignores ?? [])).includes(signal)) return "continues";
  if (TERMINATING.includes(signal)) return 128 + signal;
  if (THROWN.includes(signal)) return 2;
  return signal === SIGRTMIN ? defaultAction(signal, way) : "continues";
}

/** Each difference has a row under "Signals and descriptors" in docs/reference/compatibility.md. */
export function kvorumOutcome(role: Role, way: Way, signal: number): Outcome {
  if (FAULTS.includes(signal)) return defaultAction(signal, way);
  const outcome = etcdOutcome(role, way, signal);
  return way.isInit === true && outcome === 128 + signal ? 2 : outcome;
}
