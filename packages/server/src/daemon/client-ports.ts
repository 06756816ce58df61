/** The client ports: opened at startup, and served once the member is ready. */
import type { Socket } from "node:net";
import { listen, type ListenAddress, type Listener } from "../rpc/listener.ts";

export class ClientPorts {
  readonly #listeners: Listener[] = [];
  readonly #waiting = new Set<Socket>();
  #serve: ((socket: Socket) => void) | undefined;

  /** Rejects with `ListenError`. */
  async listen(address: ListenAddress): Promise<Listener> {
    const listener = await listen(address, (socket) => this.#accept(socket));
    this.#listeners.push(listener);
    return listener;
  }

  /** Passes every connection to `handler`, starting with those that are already waiting. */
  serve(handler: (socket: Socket) => void): void {
    this.#serve = handler;
    for (const socket of this.#waiting) if (!socket.destroyed) handler(socket);
    this.#waiting.clear();
  }

  /** Stops accepting connections and closes the waiting ones. */
  async close(): Promise<void> {
    for (const socket of this.#waiting) socket.destroy();
    this.#waiting.clear();
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  #accept(socket: Socket): void {
    if (this.#serve !== undefined) return this.#serve(socket);
    this.#waiting.add(socket);
    socket.once("close", () => this.#waiting.delete(socket));
  }
}
