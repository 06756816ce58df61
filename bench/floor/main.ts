/**
 * Measures what Node.js needs for the I/O of heartbeats, a put or a list alone: `pnpm bench floor`. It is a lower bound for
 * a member on this host. See server.mjs.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { connect as connectPlain } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { connect } from "node:tls";
import { TestCa } from "../../packages/server/src/tls/testing/test-ca.ts";
import { makeTempDir, trackChild } from "../../test/harness/cleanup.ts";
import { cpuSeconds } from "../process-usage.ts";

const RUN_MS = 4000;
const IDLE_SECONDS = 20;
const LIST_BYTES = 300 * 1024 * 1000;
const REPEATED_LISTS = 5;

const ca = new TestCa();
const { cert, key } = ca.issue({ commonName: "floor" });
const tls = { ca: ca.cert, cert, key };
const directory = makeTempDir("floor");
const children: ChildProcess[] = [];

async function start(options: object): Promise<number> {
  const child = fork(join(import.meta.dirname, "server.mjs"), { execArgv: [] });
  trackChild(child);
  child.send({ tls, path: join(directory, String(children.push(child))), ...options });
  return ((await once(child, "message")) as [number])[0];
}

function stopAll(): void {
  for (const child of children.splice(0)) child.kill("SIGKILL");
}

/** Prints the wall time and the servers' CPU time per operation. `run` resolves to the number of operations. */
async function report(title: string, run: () => Promise<number>): Promise<void> {
  const pids = children.map(({ pid }) => pid!);
  const [cpuBefore, startMs] = [cpuSeconds(pids), performance.now()];
  const operations = await run();
  const rate = (1000 * operations) / (performance.now() - startMs);
  const cpuMicros = (1e6 * (cpuSeconds(pids) - cpuBefore)) / operations;
  console.log(`${title}: ${rate.toFixed(1)} op/s, ${cpuMicros.toFixed(0)} µs of server CPU each`);
}

async function measurePuts(requestBytes: number, conns: number, clients: number): Promise<void> {
  const ports = [await start({ role: "follower" }), await start({ role: "follower" })];
  const port = await start({ role: "leader", ports, requestBytes });
  const requests = Buffer.alloc((requestBytes * clients) / conns, 1);
  let completed = 0;
  const sockets = Array.from({ length: conns }, () => {
    const socket = connect({ ...tls, port, host: "127.0.0.1" }).setNoDelay();
    socket.write(requests);
    return socket.on("data", ({ length }: Buffer) => {
      completed += length;
      socket.write(requests.subarray(0, length * requestBytes));
    });
  });
  const run = async (): Promise<number> => {
    const before = completed;
    await pause(RUN_MS);
    return completed - before;
  };
  await run();
  await report(`put ${requestBytes} B, 3 processes, mTLS, ${clients} clients`, run);
  for (const socket of sockets) socket.destroy();
  stopAll();
}

async function measureIdle(): Promise<void> {
  const ports = [await start({ role: "echo" }), await start({ role: "echo" })];
  await start({ role: "idleLeader", ports });
  await pause(RUN_MS);
  await report("a second of heartbeats, 3 processes, mTLS", () =>
    pause(1000 * IDLE_SECONDS, IDLE_SECONDS),
  );
  stopAll();
}

async function measureLists(recordBytes: number): Promise<void> {
  const port = await start({ role: "list", records: LIST_BYTES / recordBytes, recordBytes });
  const run = async (count: number): Promise<number> => {
    const onread = { buffer: Buffer.alloc(1024 * 1024), callback: () => true };
    for (let i = 0; i < count; i++) await once(connectPlain({ port, onread }), "close");
    return count;
  };
  await report(`first list of 300 MB in records of ${recordBytes} B`, () => run(1));
  await report("… repeated", () => run(REPEATED_LISTS));
  stopAll();
}

await measureIdle();
await measurePuts(256, 30, 300);
await measurePuts(4096, 30, 300);
await measurePuts(100_000, 12, 12);
await measurePuts(2048, 1, 1);
await measureLists(1024);
await measureLists(10_240);
