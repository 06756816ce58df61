/**
 * Starts programs with posix_spawn(3) on Linux. Node's own `spawn` takes only UTF-8, and resets the signals that the parent
 * has ignored.
 */
import { EventEmitter } from "node:events";
import { closeSync, statSync } from "node:fs";
import { Socket } from "node:net";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { getSystemErrorName } from "node:util";
import { attempt } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { loadKoffi, wasIgnored } from "@kvorum/proto/unix";
import { encodeEnvironment, findInheritedDescriptors } from "./inherited-input.ts";
import { SLOW_POLL_MS } from "./pause.ts";

const { EACCES, EINVAL, ENOENT, ENOEXEC, ENOTDIR } = constants.errno;
const F_GETFD = 1;
const F_SETFD = 2;
const F_GETFL = 3;
const F_SETFL = 4;
const O_NONBLOCK = 0o4000;
const O_CLOEXEC = 0o2_000_000;
const SIG_IGN = 1;
const SIG_BLOCK = 0;
const SIG_SETMASK = 2;
const X_OK = 1;
const WNOHANG = 1;
const PR_SET_CHILD_SUBREAPER = 36;
const SPAWN_SETSIGDEF = 0x04;
const SPAWN_SETSIGMASK = 0x08;
const SPAWN_SETSID = 0x80;
/** Exceeds the size of each opaque structure, in glibc and in musl. */
const STRUCT_BYTES = 512;
const DEFAULT_PATH = "/usr/bin:/bin";

export interface StartOptions {
  readonly env: NodeJS.ProcessEnv;
  /** The bytes to send to stdin, or "inherit". Default: no stdin. */
  readonly input?: Uint8Array | "inherit" | undefined;
  /** Starts a new session, which has no terminal, and whose process group can be signaled as a whole. */
  readonly detached?: boolean;
  /** Redirects the child's stdout to stderr. */
  readonly printsToStderr?: boolean;
}

/** The part of `ChildProcess` that commands use. It emits "close", or "error" if it could not start. */
export interface Child extends EventEmitter {
  readonly pid?: number | undefined;
  kill(signal: NodeJS.Signals): unknown;
}

function bind() {
  // The constants and the size of a pointer are those of these platforms.
  const isKnown = process.platform === "linux" && ["x64", "arm64"].includes(process.arch);
  const koffi = isKnown ? loadKoffi() : undefined;
  if (koffi === undefined) return undefined;
  const library = koffi.load(null);
  const func = (prototype: string): ((...args: unknown[]) => number) => library.func(prototype);
  return {
    errno: (): number => koffi.errno(),
    addressOf: (buffer: Buffer): bigint => koffi.address(buffer),
    spawn: func("int posix_spawn(void *, void *, void *, void *, void *, void *)"),
    initActions: func("int posix_spawn_file_actions_init(void *)"),
    destroyActions: func("int posix_spawn_file_actions_destroy(void *)"),
    addDup2: func("int posix_spawn_file_actions_adddup2(void *, int, int)"),
    addOpen: func("int posix_spawn_file_actions_addopen(void *, int, const char *, int, int)"),
    initAttributes: func("int posix_spawnattr_init(void *)"),
    setFlags: func("int posix_spawnattr_setflags(void *, short)"),
    setDefaultSignals: func("int posix_spawnattr_setsigdefault(void *, void *)"),
    sigaddset: func("int sigaddset(void *, int)"),
    sigdelset: func("int sigdelset(void *, int)"),
    sigaction: func("int sigaction(int, void *, void *)"),
    sigmask: func("int pthread_sigmask(int, void *, void *)"),
    access: func("int access(void *, int)"),
    fcntl: func("int fcntl(int, int, long)"),
    pipe2: func("int pipe2(void *, int)"),
    prctl: func("int prctl(int, long, long, long, long)"),
    waitpid: func("int waitpid(int, void *, int)"),
  };
}

type Calls = NonNullable<ReturnType<typeof bind>>;
let bound: { readonly calls: Calls | undefined } | undefined;
const getCalls = (): Calls | undefined => (bound ??= { calls: bind() }).calls;

/** Makes this process the parent of its orphaned descendants, in place of init. Returns false if that is not possible. */
export function adoptOrphans(isEnabled: boolean): boolean {
  return getCalls()?.prctl(PR_SET_CHILD_SUBREAPER, Number(isEnabled), 0, 0, 0) === 0;
}

/** Removes a child that has exited, and returns its wait status. */
export function reap(pid: number): number | undefined {
  const status = new Int32Array(1);
  return getCalls()?.waitpid(pid, status, WNOHANG) === pid ? status[0] : undefined;
}

/** Lets the main thread write to the terminal from the background. Returns a function that undoes this. */
export function blockSigttou(): () => void {
  const [blocked, previous] = [Buffer.alloc(STRUCT_BYTES), Buffer.alloc(STRUCT_BYTES)];
  getCalls()?.sigaddset(blocked, constants.signals.SIGTTOU);
  getCalls()?.sigmask(SIG_BLOCK, blocked, previous);
  return () => void getCalls()?.sigmask(SIG_SETMASK, previous, null);
}

function spawnError(errno: number): NodeJS.ErrnoException {
  const code = getSystemErrorName(-errno);
  return Object.assign(new Error(`spawn ${code}`), { code });
}

/** Builds a null-terminated array of C strings. The strings follow the pointers, so that one buffer keeps both alive. */
function toStringArray(calls: Calls, strings: readonly Buffer[]): Buffer {
  if (strings.some((each) => each.includes(0))) throw spawnError(EINVAL);
  let offset = 8 * (strings.length + 1);
  const array = Buffer.allocUnsafeSlow(strings.reduce((sum, s) => sum + s.length + 1, offset));
  const address = calls.addressOf(array.fill(0));
  for (const [index, each] of strings.entries()) {
    array.writeBigUInt64LE(address + BigInt(offset), 8 * index);
    offset += each.copy(array, offset) + 1;
  }
  return array;
}

/** Follows execvp(3), which posix_spawnp(3) does not: a script without `#!` runs in a shell. */
function searchPath(
  [program = "", ...args]: readonly string[],
  { PATH = DEFAULT_PATH }: NodeJS.ProcessEnv,
  execute: (path: string, argv: readonly string[]) => number,
): void {
  if (program === "") throw spawnError(ENOENT);
  const paths = program.includes("/")
    ? [program]
    : PATH.split(":").map((directory) => `${directory || "."}/${program}`);
  let failure = ENOENT;
  for (const path of paths) {
    let errno = execute(path, [program, ...args]);
    if (errno === ENOEXEC) errno = execute("/bin/sh", ["/bin/sh", path, ...args]);
    if (errno === 0) return;
    if (errno === EACCES) failure = errno;
    else if (errno !== ENOENT && errno !== ENOTDIR) throw spawnError(errno);
  }
  throw spawnError(failure);
}

/** Leaves out SIGCHLD, because the kernel would discard the child's status while this process ignores it. */
function getIgnoredSignals(): Set<number> {
  const names = Object.keys(constants.signals) as NodeJS.Signals[];
  const ignored = names.filter((name) => name !== "SIGCHLD" && wasIgnored(name));
  return new Set(ignored.map((name) => constants.signals[name]));
}

/** Ignores a signal, which is the only way to make a child ignore it. Returns a function that restores its handler. */
function ignoreSignal(calls: Calls, signal: number): () => void {
  const previous = Buffer.alloc(STRUCT_BYTES);
  // The handler is the first field of struct sigaction.
  calls.sigaction(signal, Buffer.alloc(STRUCT_BYTES).fill(SIG_IGN, 0, 1), previous);
  return () => void calls.sigaction(signal, previous, null);
}

/** Clears a descriptor's close-on-exec flag. Returns a function that restores it. */
function keepOnExec(calls: Calls, fd: number): () => void {
  const flags = calls.fcntl(fd, F_GETFD, 0);
  calls.fcntl(fd, F_SETFD, 0);
  return () => void calls.fcntl(fd, F_SETFD, flags);
}

/** Node.js leaves a terminal non-blocking after a prompt, which programs do not expect. Returns a function that restores it. */
function makeBlocking(calls: Calls, fd: number): () => void {
  const flags = calls.fcntl(fd, F_GETFL, 0);
  calls.fcntl(fd, F_SETFL, flags & ~O_NONBLOCK);
  return () => void calls.fcntl(fd, F_SETFL, flags);
}

/** The child blocks no signals, and has the default action for all but those in `ignored`. */
function createAttributes(calls: Calls, { detached }: StartOptions, ignored: Set<number>): Buffer {
  const attributes = Buffer.alloc(STRUCT_BYTES);
  calls.initAttributes(attributes);
  calls.setFlags(attributes, SPAWN_SETSIGDEF | SPAWN_SETSIGMASK | (detached ? SPAWN_SETSID : 0));
  const defaults = Buffer.alloc(STRUCT_BYTES, 0xff);
  for (const signal of ignored) calls.sigdelset(defaults, signal);
  calls.setDefaultSignals(attributes, defaults);
  return attributes;
}

/** Returns the child's process ID. */
function spawn(
  calls: Calls,
  program: readonly string[],
  options: StartOptions,
  stdin: number | undefined,
): number {
  const ignored = getIgnoredSignals();
  const attributes = createAttributes(calls, options, ignored);
  const environment = toStringArray(calls, encodeEnvironment(options.env));
  const actions = Buffer.alloc(STRUCT_BYTES);
  calls.initActions(actions);
  if (stdin !== undefined) calls.addDup2(actions, stdin, 0);
  else if (options.input !== "inherit") calls.addOpen(actions, 0, "/dev/null", 0, 0);
  if (options.printsToStderr) calls.addDup2(actions, 2, 1);
  const restorations = [
    ...[0, 1, 2, ...findInheritedDescriptors()].map((fd) => keepOnExec(calls, fd)),
    ...[...ignored].map((signal) => ignoreSignal(calls, signal)),
  ];
  const pid = new Int32Array(1);
  try {
    searchPath(program, options.env, (path, args) => {
      const argv = toStringArray(calls, args.map(toBytes));
      const file = toBytes(`${path}\0`);
      // qemu-user turns vfork(2) into fork(2), so that posix_spawn(3) cannot report that a file is not a program.
      if (calls.access(file, X_OK) !== 0) return calls.errno();
      if (!statSync(file.subarray(0, -1)).isFile()) return EACCES;
      return calls.spawn(pid, file, actions, attributes, argv, environment);
    });
    return pid[0]!;
  } finally {
    for (const restore of restorations) restore();
    calls.destroyActions(actions);
  }
}

/** Real-time signals have no name. */
function getSignalName(signal: number): string {
  const named = Object.entries(constants.signals).find(([, number]) => number === signal);
  return named?.[0] ?? `signal ${signal}`;
}

class NativeChild extends EventEmitter implements Child {
  readonly pid: number;
  #hasExited = false;

  constructor(pid: number) {
    super();
    this.pid = pid;
    const check = (): void => {
      const status = reap(pid);
      if (status === undefined) return;
      const [code, signal] = [status >> 8, status & 0x7f];
      this.#hasExited = true;
      clearInterval(keepAlive);
      process.off("SIGCHLD", check);
      if (signal === 0) this.emit("close", code, null);
      else this.emit("close", null, getSignalName(signal));
    };
    // A signal listener does not keep the event loop running.
    const keepAlive = setInterval(check, SLOW_POLL_MS);
    process.on("SIGCHLD", check);
    // The child may have exited before there was a listener.
    setImmediate(check);
  }

  kill(signal: NodeJS.Signals): void {
    // This fails if the child has changed its user, as sudo does.
    if (!this.#hasExited) attempt(() => process.kill(this.pid, signal));
  }
}

function startWithInput(
  calls: Calls,
  program: readonly string[],
  options: StartOptions,
  input: Uint8Array,
): Child {
  const ends = new Int32Array(2);
  if (calls.pipe2(ends, O_CLOEXEC) !== 0) throw spawnError(calls.errno());
  const writer = new Socket({ fd: ends[1]!, readable: false });
  writer.on("error", () => undefined); // The child may exit without reading its input.
  try {
    const child = new NativeChild(spawn(calls, program, options, ends[0]));
    writer.write(input, () => writer.destroy());
    return child.once("close", () => writer.destroy());
  } catch (error) {
    writer.destroy();
    throw error;
  } finally {
    closeSync(ends[0]!);
  }
}

/** Returns undefined if libc is not available. Throws if the program cannot start. */
export function startNativeProcess(
  program: readonly string[],
  options: StartOptions,
): Child | undefined {
  const calls = getCalls();
  if (calls === undefined) return undefined;
  const { input } = options;
  if (input === undefined || input === "inherit") {
    const restore = input === "inherit" && isatty(0) ? makeBlocking(calls, 0) : () => undefined;
    try {
      return new NativeChild(spawn(calls, program, options, undefined)).once("close", restore);
    } catch (error) {
      restore();
      throw error;
    }
  }
  return startWithInput(calls, program, options, input);
}
