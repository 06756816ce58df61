/**
 * An application that writes until SIGTERM, and follows the member list. It prints `ok KEY` for each acknowledged put, and
 * `failed` for any other. The arguments are its endpoints and, for TLS, the directory from `cert issue app`.
 */
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { createClient } from "@kvorum/client";

const [endpoints, directory] = process.argv.slice(2);
const read = (name) => readFileSync(`${directory}/${name}.pem`);
const client = createClient({
  endpoints: endpoints.split(","),
  tls: directory && { ca: read("ca"), cert: read("app"), key: read("app-key") },
  autoSyncIntervalMs: 1_000,
  commandTimeoutMs: 30_000,
});
const stopped = new AbortController();
process.once("SIGTERM", () => stopped.abort());
for (let count = 0; !stopped.signal.aborted; count++) {
  const key = `/app/${process.pid}-${count}`;
  const outcome = await client.kv.put({ key, value: key }).then(
    () => `ok ${key}`,
    (error) => `failed ${new Date().toISOString()} ${String(error)}`,
  );
  process.stdout.write(`${outcome}\n`);
  await pause(50);
}
client.close();
