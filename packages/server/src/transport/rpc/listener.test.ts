import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import { TCP_KEEP_ALIVE } from "../../base/lib/keep-alive.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";
import { listen } from "./listener.ts";

const skip = process.platform !== "linux" && "needs /proc/net/tcp";
/**
 * The value of the timer field in /proc/net/tcp that means keep-alive. Times in that file are in hundredths of a
 * second.
 */
const KEEP_ALIVE = "02";
const TICK_MS = 10;

/** Returns the kind and remaining time of the timer on the connection between two local ports. */
function readSocketTimer(local: number, remote: number): readonly [kind: string, leftMs: number] {
  const port = (number: number): string => number.toString(16).toUpperCase().padStart(4, "0");
  const lines = readFileSync("/proc/net/tcp", "utf8").split("\n");
  const line = lines.find((line) => new RegExp(`:${port(local)} \\w+:${port(remote)} `).test(line));
  const [kind = "", left = ""] = line?.trim().split(/\s+/)[5]?.split(":") ?? [];
  return [kind, Number.parseInt(left, 16) * TICK_MS];
}

test("accepted connections use TCP keep-alive", { skip }, async () => {
  const { promise, resolve } = Promise.withResolvers<Socket>();
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const listener = await listen(address, resolve);
  closeAfterTest(() => listener.close());
  const client = connect(listener.port, "127.0.0.1");
  closeAfterTest(() => client.destroy());
  await once(client, "connect");
  const accepted = await promise;
  closeAfterTest(() => accepted.destroy());
  const [kind, remainingMs] = readSocketTimer(listener.port, client.localPort!);
  assert.equal(kind, KEEP_ALIVE);
  assert.ok(remainingMs <= TCP_KEEP_ALIVE.keepAliveInitialDelay, `${remainingMs} ms`);
});

const BURST = 600;
const hasBacklog = !skip && Number(readFileSync("/proc/sys/net/core/somaxconn", "utf8")) > BURST;

test("the backlog holds more connections than Node's default", {
  skip: !hasBacklog && "the kernel limits the backlog",
}, async () => {
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const listener = await listen(address, (socket) => socket.destroy());
  closeAfterTest(() => listener.close());
  // This process accepts nothing while it waits for the child.
  const script = `let left = ${BURST};
      for (let i = 0; i < ${BURST}; i++) {
        net.connect(${listener.port}, "127.0.0.1", () => --left || process.exit(0));
      }`;
  assert.equal(spawnSync(process.execPath, ["-e", script], { timeout: 60_000 }).status, 0);
});
