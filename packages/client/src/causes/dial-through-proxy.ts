import { request } from "node:http";
import { isIP, type Socket } from "node:net";
import type { Proxy } from "../net/proxy.ts";
import type { Finding } from "./finding.ts";
import { openSocket, PATIENCE_MS } from "./open-socket.ts";

const OK = 200;
const SERVER_ERRORS = 500;

/** Asks the proxy for a connection to the host. The caller destroys the socket. */
export async function dialThrough(
  proxy: Proxy,
  host: string,
  port: number,
): Promise<Socket | Finding> {
  const name = `proxy ${proxy.host}:${proxy.port}`;
  const fail = (text: string, mayPass: boolean): Finding => ({
    reason: "proxyFailed",
    text: `${name}: ${text}`,
    mayPass,
  });
  const way = await openSocket({ host: proxy.host, port: proxy.port });
  if ("reason" in way) return fail(way.text, way.mayPass === true);
  const path = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
  const basic = `Basic ${Buffer.from(proxy.credentials).toString("base64")}`;
  const headers = { Host: path, ...(proxy.credentials && { "Proxy-Authorization": basic }) };
  return new Promise((resolve) => {
    const call = request({ method: "CONNECT", path, headers, createConnection: () => way });
    call.setTimeout(PATIENCE_MS, () => call.destroy(new Error("no answer")));
    call.once("connect", ({ statusCode = 0, statusMessage = "" }, socket, head) => {
      if (statusCode === OK) {
        if (head.length > 0) socket.unshift(head);
        return resolve(socket as Socket);
      }
      socket.destroy();
      return resolve(fail(`${statusCode} ${statusMessage}`, statusCode >= SERVER_ERRORS));
    });
    call.on("error", ({ message }) => resolve(fail(message, true)));
    call.end();
  });
}
