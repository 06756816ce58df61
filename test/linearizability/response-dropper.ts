/** Relays the members' client ports, and can lose the response to a request that a member has served. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { waitFor } from "../harness/wait-for.ts";

export class ResponseDropper {
  readonly #marker: string;
  readonly #servers: Server[] = [];
  readonly #clients = new Set<Socket>();
  #isArmed = false;

  /** Only requests that contain `marker` are affected, because losing a handshake or a ping leaves nothing in doubt. */
  constructor(marker: string) {
    this.#marker = marker;
  }

  /** Resolves to an endpoint that leads to `port`. */
  async listen(port: number): Promise<string> {
    const server = createServer({ noDelay: true }, (client) => this.#relay(client, port));
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Delivers the next request, and closes its connection when the member next sends anything on it. */
  async dropNext(): Promise<void> {
    this.#isArmed = true;
    await waitFor(() => !this.#isArmed, "a request");
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const client of this.#clients) client.destroy();
  }

  #relay(client: Socket, port: number): void {
    const member = connect({ port, host: "127.0.0.1", noDelay: true });
    const close = (): void => {
      this.#clients.delete(client);
      client.destroy();
      member.destroy();
    };
    this.#clients.add(client);
    for (const socket of [client, member]) socket.on("error", close).on("close", close);
    let isDropping = false;
    client.on("data", (bytes: Buffer) => {
      member.write(bytes);
      if (!this.#isArmed || !bytes.includes(this.#marker)) return;
      this.#isArmed = false;
      isDropping = true;
    });
    member.on("data", (bytes: Buffer) => (isDropping ? close() : client.write(bytes)));
  }
}
