/** Relays the members' plaintext peer connections, so that links can be cut without root. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import type { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";

export class PeerNetwork {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** The connections that have lost bytes. They are reset when the partition ends. */
  readonly #broken = new Set<Socket>();
  #isolated:
    | { readonly member: Member; readonly id: string; readonly delayMs?: number }
    | undefined;

  /** Makes the members advertise relays. Call before they start. */
  async attach({ members }: Cluster): Promise<void> {
    for (const member of members) {
      const server = createServer((socket) => this.#relay(socket, member));
      this.#servers.push(server);
      await once(server.listen(0, "127.0.0.1"), "listening");
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      member.flags["initial-advertise-peer-urls"] = url;
    }
    const initial = members.map(
      ({ name, flags }) => `${name}=${flags["initial-advertise-peer-urls"]}`,
    );
    for (const { flags } of members) flags["initial-cluster"] = initial.join();
  }

  /** Silently drops everything to and from the member. */
  isolate(member: Member, id: bigint): void {
    this.#isolated = { member, id: id.toString(16) };
  }

  /** Delays everything to and from the member. */
  delay(member: Member, id: bigint, delayMs: number): void {
    this.#isolated = { member, id: id.toString(16), delayMs };
  }

  heal(): void {
    this.#isolated = undefined;
    for (const socket of this.#broken) socket.destroy();
    this.#broken.clear();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #relay(client: Socket, target: Member): void {
    const upstream = connect(target.peerPort, "127.0.0.1");
    let sender: string | undefined;
    // Both products name the sender in this header.
    client.on(
      "data",
      (bytes: Buffer) =>
        (sender ??= /x-server-from: (\w+)/i.exec(bytes.toString("latin1", 0, 2000))?.[1]),
    );
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      this.#sockets.add(from.setNoDelay());
      from.on("data", (bytes: Buffer) => {
        const isolated = this.#isolated;
        if (isolated && (isolated.member === target || isolated.id === sender)) {
          this.#broken.add(client);
          if (isolated.delayMs) setTimeout(() => to.write(bytes), isolated.delayMs).unref();
        } else to.write(bytes);
      });
      from.on("error", () => undefined);
      from.once("close", () => {
        this.#sockets.delete(from);
        to.destroySoon();
      });
    }
  }
}
