/** The settings and the shutdown that the three programs share. */
import { hostname } from "node:os";
import { type Client, createClient } from "@kvorum/client";

const { ENDPOINTS = "127.0.0.1:2379", CA_FILE, CERT_FILE, KEY_FILE } = process.env;

export const instance = process.env["INSTANCE"] ?? `${hostname()}-${process.pid}`;
export const ttlSeconds = Number(process.env["TTL_SECONDS"] ?? 10);

/** Runs `main` with a client, and with a signal that aborts on SIGTERM or SIGINT. */
export async function run(
  main: (client: Client, shutdown: AbortSignal) => Promise<void>,
): Promise<void> {
  const shutdown = new AbortController();
  for (const name of ["SIGTERM", "SIGINT"]) process.once(name, () => shutdown.abort());

  // The client reloads these files when they are renewed.
  const tls = { caFile: CA_FILE, certFile: CERT_FILE, keyFile: KEY_FILE };
  await using client = createClient({
    endpoints: ENDPOINTS.split(","),
    tls: CA_FILE || CERT_FILE ? tls : undefined,
  });
  try {
    await main(client, shutdown.signal);
  } catch (error) {
    // A call that the shutdown interrupts throws.
    if (!shutdown.signal.aborted) throw error;
  }
}
