/**
 * Keeps Node.js from changing the standard descriptors, which other processes share. It would make pipes and sockets
 * non-blocking, and at exit it would reset all three to their modes at startup, even under a pager that has changed them.
 */
import { closeSync, fstatSync, openSync } from "node:fs";
import type { ReadStream } from "node:tty";
import { loadKoffi } from "./load-koffi.ts";
import { SharedDescriptor } from "./shared-descriptor.ts";
import { SharedInput, SharedOutput } from "./shared-streams.ts";
import { dieFromSignal, setDefaultAction } from "./signals.ts";

const outputs = new Map<number, SharedOutput>();
let isProtected = false;
let terminal: ReadStream | undefined;

/** Returns undefined for a file or a terminal. Node.js opens a terminal again, so its flags are private. */
function openShared(fd: number): SharedDescriptor | undefined {
  // Use bigint: after a non-bigint stat of a pipe, Node's realpathSync stops following links.
  const stats = fstatSync(fd, { bigint: true });
  return stats.isFIFO() || stats.isSocket() ? new SharedDescriptor(fd, stats.isFIFO()) : undefined;
}

function openOutput(fd: number): SharedOutput | undefined {
  const descriptor = openShared(fd);
  if (descriptor !== undefined) outputs.set(fd, new SharedOutput(fd, descriptor));
  return outputs.get(fd);
}

/** Makes SIGINT and SIGTERM leave raw mode before they end the process. */
function guardRawMode(stdin: ReadStream): ReadStream {
  if (!stdin.isTTY) return stdin;
  terminal = stdin;
  const setRawMode = stdin.setRawMode.bind(stdin);
  const guard = (signal: NodeJS.Signals): (() => void) =>
    setDefaultAction(signal, () => {
      setRawMode(false);
      dieFromSignal(signal);
    });
  let cancels: (() => void)[] = [];
  stdin.setRawMode = (isRaw) => {
    for (const cancel of cancels) cancel();
    cancels = isRaw ? [guard("SIGINT"), guard("SIGTERM")] : [];
    return setRawMode(isRaw);
  };
  return stdin;
}

function replaceStream(name: string, open: (openOriginal: () => unknown) => unknown): void {
  const original = Object.getOwnPropertyDescriptor(process, name);
  let stream: unknown;
  const get = (): unknown => (stream ??= open(() => original?.get?.call(process)));
  Object.defineProperty(process, name, { configurable: true, enumerable: true, get });
}

/** Node.js does not reset a descriptor that leads to another file than at startup. */
function releaseDescriptors(): void {
  for (const output of outputs.values()) output.flushSync();
  try {
    if (terminal?.isRaw === true) terminal.setRawMode(false);
    for (const fd of [0, 1, 2]) {
      closeSync(fd);
      openSync("/dev/null", "r+");
    }
  } catch {
    // The terminal has hung up, or there is no /dev/null. Neither may change the exit status.
  }
}

/** exit(3) joins libuv's threads, and a name lookup can hold one for as long as no name server responds. */
function exitIfResolving(code: number): void {
  if (!process.getActiveResourcesInfo().some((kind) => /^Get(?:Addr|Name)Info/.test(kind))) return;
  loadKoffi()?.load(null).func("void _exit(int)")(code);
}

/** Must run before anything uses `process.stdin`, `process.stdout` or `process.stderr`. */
export function protectStandardStreams(): void {
  if (process.platform === "win32") return;
  isProtected = true;
  replaceStream("stdout", (openOriginal) => openOutput(1) ?? openOriginal());
  replaceStream("stderr", (openOriginal) => openOutput(2) ?? openOriginal());
  replaceStream("stdin", (openOriginal) => {
    const descriptor = openShared(0);
    if (descriptor?.mayBlock === false) return new SharedInput(descriptor);
    return guardRawMode(openOriginal() as ReadStream);
  });
  // `process.exit` calls this after the "exit" listeners, which may still print.
  const internals = process as unknown as { reallyExit: (code: number) => never };
  const reallyExit = internals.reallyExit.bind(process);
  internals.reallyExit = (code) => {
    releaseDescriptors();
    exitIfResolving(code);
    return reallyExit(code);
  };
  process.once("beforeExit", () => process.exit());
}

/** Returns `process.stdout` or `process.stderr`, if `protectStandardStreams` has replaced it. */
export function getSharedOutput(fd: number): SharedOutput | undefined {
  if (!isProtected || (fd !== 1 && fd !== 2)) return undefined;
  const stream: unknown = fd === 1 ? process.stdout : process.stderr;
  return stream instanceof SharedOutput ? stream : undefined;
}
