import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

/** Returns free ports on 127.0.0.1. All are bound at the same time, so they are distinct. */
export async function findFreePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  try {
    const listening = servers.map((server) => once(server, "listening"));
    for (const server of servers) server.listen(0, "127.0.0.1");
    await Promise.all(listening);
    return servers.map((server) => (server.address() as AddressInfo).port);
  } finally {
    for (const server of servers) server.close();
  }
}

export async function isPortFree(port: number, host = "127.0.0.1"): Promise<boolean> {
  const server = createServer();
  try {
    server.listen(port, host);
    await once(server, "listening");
    return true;
  } catch {
    return false;
  } finally {
    server.close();
  }
}
