/**
 * `writers.ts CHECKOUT ENDPOINTS CLIENTS KEY` is `load writers` (test/clients/go/cmd/load/writers.go) on the client
 * library. It has the same constants and output.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import { importLibrary } from "./import-library.ts";

const TIMEOUT_MS = 5000;
const INTERVAL_MS = 10;
const WARM_UP_PUTS = 50;

const [checkout = "", list = "", count = "", key = ""] = process.argv.slice(2);
const { createClient } = await importLibrary(checkout);
const endpoints = list.split(",");
let [puts, failed] = [0, 0];

/** Repeats a put until it succeeds, and resolves to the time that this took. */
async function write(client: Client): Promise<number> {
  await pause(INTERVAL_MS);
  const startMs = performance.now();
  for (;;) {
    try {
      await client.kv.put({ key, value: "value" }, { timeoutMs: TIMEOUT_MS });
      puts += 1;
      return performance.now() - startMs;
    } catch (error) {
      failed += 1;
      console.error(`a put failed: ${String(error)}`);
      await pause(INTERVAL_MS);
    }
  }
}

let warmingUp = Number(count);

async function runWriter(): Promise<number> {
  const client = createClient({ endpoints });
  for (let i = 0; i < WARM_UP_PUTS; i++) await write(client);
  if (--warmingUp === 0) console.log("ready");
  let longestMs = 0;
  while (!process.stdin.readableEnded) longestMs = Math.max(longestMs, await write(client));
  client.close();
  return longestMs;
}

process.stdin.resume();
const stallsMs = await Promise.all(Array.from({ length: Number(count) }, runWriter));
console.log(`Longest stall: ${Math.max(...stallsMs) / 1000} secs. Puts: ${puts} Failed: ${failed}`);
