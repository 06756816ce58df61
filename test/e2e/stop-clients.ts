/** Clients without retries of their own, which write and read while a member stops. */
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { KV, PutRequest, RangeRequest } from "@kvorum/proto";
import { waitFor } from "../harness/wait-for.ts";
import type { readTls } from "../soak/deployment.ts";

type Tls = ReturnType<typeof readTls>;

export interface StopClient {
  readonly name: string;
  readonly call: () => Promise<unknown>;
  readonly close: () => void;
}

/** Plain grpc-js, which balances over `endpoints`. */
export function grpcClients(endpoints: readonly string[], { ca, key, cert }: Tls): StopClient[] {
  const client = new Client(`ipv4:${endpoints.join()}`, credentials.createSsl(ca, key, cert), {
    "grpc.ssl_target_name_override": "localhost",
    "grpc.use_local_subchannel_pool": 1,
    "grpc.service_config": JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
  });
  const same = (bytes: Buffer): Buffer => bytes;
  const create = (name: string, path: string, message: Uint8Array): StopClient => ({
    name,
    call: () =>
      new Promise((resolve, reject) => {
        client.makeUnaryRequest(path, same, same, Buffer.from(message), (error, response) =>
          error ? reject(error) : resolve(response),
        );
      }),
    close: () => client.close(),
  });
  const put = (name: string, bytes: number): StopClient => {
    const message = PutRequest.create({ key: Buffer.from(name), value: Buffer.alloc(bytes) });
    return create(name, KV.put.path, PutRequest.encode(message));
  };
  const range = RangeRequest.encode(RangeRequest.create({ key: Buffer.from("put") }));
  return [put("put", 10), put("large put", 500_000), create("get", KV.range.path, range)];
}

/** Uses one keep-alive connection, and moves to the next endpoint when a response announces its end. */
export function httpClient(
  endpoints: readonly string[],
  tls: Tls,
  { path, body, headers }: { path: string; body: string; headers: Record<string, string> },
): StopClient {
  const agent = new Agent({ ...tls, keepAlive: true });
  let current = 0;
  const call = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const url = `https://${endpoints[current]}${path}`;
      request(url, { method: "POST", agent, headers }, (response) => {
        if (response.headers.connection === "close") current += 1;
        text(response).then(
          (reply) => (response.statusCode! < 300 ? resolve() : reject(new Error(reply))),
          reject,
        );
      })
        .on("error", reject)
        .end(body);
    });
  return { name: path, call, close: () => agent.destroy() };
}

/** Calls with every client before, during and after `action`, closes the clients, and returns their distinct errors. */
export async function collectErrors(
  clients: readonly StopClient[],
  action: () => Promise<unknown>,
): Promise<string[]> {
  const errors = new Set<string>();
  const counts = clients.map(() => 0);
  const done = new AbortController();
  const loops = clients.map(async ({ name, call }, index) => {
    while (!done.signal.aborted) {
      await call().catch((error: Error) => errors.add(`${name}: ${error.message}`));
      counts[index]! += 1;
      await sleep(5);
    }
  });
  const waitForCalls = (): Promise<unknown> => {
    counts.fill(0);
    return waitFor(() => counts.every((count) => count >= 3) || undefined, "calls of every client");
  };
  try {
    await waitForCalls();
    await action();
    await waitForCalls();
  } finally {
    done.abort();
    await Promise.all(loops);
    for (const client of clients) client.close();
  }
  return [...errors];
}
