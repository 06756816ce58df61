import type { Socket } from "node:net";

/**
 * Lets a channel's sockets keep the process alive only during foreground calls. grpc-js would do so during any call,
 * including a probe or a cleanup that waits for a frozen member.
 */
export class SocketRefs {
  readonly #sockets = new Set<Socket>();
  #count = 0;

  add(socket: Socket): void {
    if (this.#sockets.has(socket)) return;
    this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
    const ref = socket.ref.bind(socket);
    socket.ref = () => (this.#count > 0 ? ref() : socket);
    if (this.#count === 0) socket.unref();
  }

  ref(): void {
    if (this.#count++ === 0) for (const socket of this.#sockets) socket.ref();
  }

  unref(): void {
    if (--this.#count === 0) for (const socket of this.#sockets) socket.unref();
  }
}
