/**
 * Reads and writes a pipe or a socket without blocking, and without setting O_NONBLOCK on it. That flag belongs to the
 * open file description, so every process that shares the descriptor would get EAGAIN.
 */
import { constants, openSync, readSync, writeSync } from "node:fs";
import { attempt } from "../attempt.ts";
import { isKoffiLoaded, loadKoffi } from "./load-koffi.ts";

const POLLIN = 1;
const POLLOUT = 4;
/** A descriptor that poll(2) reports as writable takes this much without blocking. */
const PIPE_BUF = process.platform === "linux" ? 4096 : 512;
/** A socket's buffer holds this many writes of PIPE_BUF bytes, so a short output does not need koffi. */
const UNCHECKED_WRITES = 16;

type Poll = (request: Int16Array, count: number, timeoutMs: number) => number;
let poll: Poll | undefined;

function loadPoll(): Poll | undefined {
  return (poll ??= loadKoffi()?.load(null).func("int poll(void *, unsigned long, int)"));
}

/** On Linux, opening a pipe again gives a description of its own. That fails for another user's pipe. */
function reopen(fd: number): number | undefined {
  if (process.platform !== "linux") return undefined;
  const access = fd === 0 ? constants.O_RDONLY : constants.O_WRONLY;
  return attempt(() => openSync(`/proc/self/fd/${fd}`, access | constants.O_NONBLOCK));
}

function unlessBusy(transfer: () => number): number | undefined {
  try {
    return transfer();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EAGAIN") return undefined;
    throw error;
  }
}

export class SharedDescriptor {
  readonly #fd: number;
  readonly #privateFd: number | undefined;
  #writes = 0;

  constructor(fd: number, isPipe: boolean) {
    this.#fd = fd;
    this.#privateFd = isPipe ? reopen(fd) : undefined;
  }

  /** True if the descriptor needs poll(2), and koffi is missing. */
  get mayBlock(): boolean {
    return this.#privateFd === undefined && loadPoll() === undefined;
  }

  /** Returns the number of bytes, which is 0 at the end of the input, or undefined if none are available yet. */
  read(buffer: Uint8Array): number | undefined {
    if (this.#privateFd === undefined && !this.#isReady(POLLIN)) return undefined;
    return unlessBusy(() => readSync(this.#privateFd ?? this.#fd, buffer));
  }

  /** Returns the number of bytes written, or undefined if there is no room. */
  write(data: Uint8Array): number | undefined {
    const privateFd = this.#privateFd;
    if (privateFd !== undefined) return unlessBusy(() => writeSync(privateFd, data));
    const isChecked = isKoffiLoaded() || ++this.#writes > UNCHECKED_WRITES;
    if (isChecked && !this.#isReady(POLLOUT)) return undefined;
    return unlessBusy(() => writeSync(this.#fd, data.subarray(0, PIPE_BUF)));
  }

  #isReady(events: number): boolean {
    // struct pollfd { int fd; short events; short revents; }
    const request = new Int16Array(Int32Array.of(this.#fd, 0).buffer);
    request[2] = events;
    return (loadPoll()?.(request, 1, 0) ?? 1) === 1;
  }
}
