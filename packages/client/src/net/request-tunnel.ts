import { isIP, type Socket } from "node:net";
import type { Proxy } from "./proxy.ts";

const HTTP_OK = 200;

export interface Refusal {
  readonly status: number;
  readonly text: string;
}

/** Sends CONNECT on a socket to the proxy. Resolves to undefined once that socket leads to the host. */
export async function requestTunnel(
  socket: Socket,
  { credentials }: Proxy,
  host: string,
  port: number,
): Promise<Refusal | undefined> {
  const { request } = await import("node:http");
  const path = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
  const basic = `Basic ${Buffer.from(credentials).toString("base64")}`;
  const headers = { Host: path, ...(credentials && { "Proxy-Authorization": basic }) };
  return new Promise((resolve, reject) => {
    if (socket.destroyed) throw new Error("socket hang up");
    const call = request({ method: "CONNECT", path, headers, createConnection: () => socket });
    call.once("connect", ({ statusCode: status = 0, statusMessage = "" }, _socket, head) => {
      if (head.length > 0) socket.unshift(head);
      resolve(status === HTTP_OK ? undefined : { status, text: `${status} ${statusMessage}` });
    });
    call.on("error", reject).end();
  });
}
