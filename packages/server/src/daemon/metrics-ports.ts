/**
 * Ports that serve only metrics and health (`--listen-metrics-urls`), for monitoring that cannot reach the
 * client ports or must work before clients are served.
 */
import type { RequestListener, Server } from "node:http";
import type { Clock } from "../env/env.ts";
import { createHttp1Server } from "../rpc/http1-server.ts";
import type { ListenAddress, Listener } from "../rpc/listener.ts";
import { ClientPorts } from "./client-ports.ts";

export class MetricsPorts {
  readonly #ports = new ClientPorts();
  readonly #clock: Clock;
  #server: Server | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Rejects with `ListenError`. Connections are held until `serve` is called. */
  listen(address: ListenAddress): Promise<Listener> {
    return this.#ports.listen(address);
  }

  serve(listener: RequestListener): void {
    const server = createHttp1Server(listener, { clock: this.#clock });
    this.#server = server;
    this.#ports.serve((socket) => server.emit("connection", socket));
  }

  async close(): Promise<void> {
    this.#server?.closeAllConnections();
    this.#server?.close();
    await this.#ports.close();
  }
}
