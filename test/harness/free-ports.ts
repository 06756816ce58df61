/**
 * Allocates ports for test processes below the kernel's ephemeral range. Otherwise a client that redials a
 * dead member could get that member's port as its local port, and the member could not restart. A claim file
 * per port prevents collisions between test processes.
 */
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { atExit } from "./cleanup.ts";

const FIRST_PORT = 23_000;
const PORT_COUNT = 1_000;
const DEFAULT_PEER_PORT = 2380;
const claimsDir = join(tmpdir(), "kvorum-test-ports");

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

/** Creates a file containing this process's PID. Returns false if the file exists. */
function createPidFile(file: string): boolean {
  try {
    const descriptor = openSync(file, "wx");
    writeSync(descriptor, String(process.pid));
    closeSync(descriptor);
    return true;
  } catch {
    return false;
  }
}

/** Reports whether the process named in the file is dead. A file that has just been deleted is not stale. */
function isStale(file: string): boolean {
  try {
    return !isAlive(Number(readFileSync(file, "utf8")));
  } catch {
    return false;
  }
}

/** Takes over a dead process's claim. A lock file prevents two processes from both taking the port. */
function takeOverClaim(file: string): boolean {
  const lock = `${file}.lock`;
  if (!isStale(file) || !createPidFile(lock)) return false;
  try {
    if (!isStale(file)) return false;
    rmSync(file);
    return createPidFile(file);
  } finally {
    rmSync(lock);
  }
}

function tryClaim(port: number): boolean {
  mkdirSync(claimsDir, { recursive: true });
  const file = join(claimsDir, String(port));
  if (!createPidFile(file) && !takeOverClaim(file)) return false;
  atExit(() => rmSync(file, { force: true }));
  return true;
}

function canBind(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}

/** Each process starts at a random port and counts upward, so later ports have higher numbers. */
let next = FIRST_PORT + Math.floor((Math.random() * PORT_COUNT * 3) / 4);

/** Returns `count` free ports on 127.0.0.1 in ascending order, reserved until this process exits. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (next < FIRST_PORT + PORT_COUNT && ports.length < count) {
    const port = next++;
    if (tryClaim(port) && (await canBind(port))) ports.push(port);
  }
  if (ports.length < count) {
    throw new Error(`cannot find ${count} free ports starting at ${FIRST_PORT}`);
  }
  return ports;
}

/**
 * Makes members that join on loopback choose ephemeral ports until this process exits. They take the default ports if
 * those are free, so members of two suites could choose them at once. A port that is already in use has the same effect.
 */
export function occupyDefaultPeerPort(): void {
  createServer((socket) => socket.destroy())
    .on("error", () => undefined)
    .listen(DEFAULT_PEER_PORT, "127.0.0.1")
    .unref();
}
