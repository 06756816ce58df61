import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { TestContext } from "node:test";

export interface RecordingRelay {
  readonly endpoint: string;
  /** Returns all bytes that clients have sent. */
  readonly received: () => string;
}

/** Forwards a loopback port to `targetPort` until the test ends. */
export async function startRecordingRelay(
  t: TestContext,
  targetPort: number,
  port = 0,
): Promise<RecordingRelay> {
  let received = "";
  const sockets: Socket[] = [];
  const server = createServer((client) => {
    const target = connect(targetPort, "127.0.0.1");
    sockets.push(client, target);
    client.on("data", (data) => (received += data.toString("latin1")));
    client.on("error", () => target.destroy()).pipe(target);
    target.on("error", () => client.destroy()).pipe(client);
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    endpoint: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    received: () => received,
  };
}
