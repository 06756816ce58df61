/** Proxies that send each call, or each connection, to the next member. */
import { once } from "node:events";
import * as http2 from "node:http2";
import * as net from "node:net";
import type { TestContext } from "node:test";
import type { Member } from "../harness/member.ts";

async function listen(t: TestContext, server: net.Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

/** Each method has its own turn, so its first call goes to its first member. Drops the metadata of responses. */
export function balanceCalls(
  t: TestContext,
  membersOf: (path: string) => readonly Member[],
): Promise<string> {
  const turns = new Map<string, number>();
  const server = http2.createServer().on("stream", (stream: http2.ServerHttp2Stream, headers) => {
    const path = headers[":path"] ?? "";
    const [members, turn] = [membersOf(path), turns.get(path) ?? 0];
    turns.set(path, turn + 1);
    const session = http2
      .connect(members[turn % members.length]!.clientUrl)
      .on("error", () => undefined);
    const request = session
      .request(headers)
      .on("error", () => stream.close(http2.constants.NGHTTP2_REFUSED_STREAM));
    let last: http2.IncomingHttpHeaders = {};
    request
      .on("response", (fields) => (last = fields))
      .on("trailers", (fields: typeof last) => (last = fields));
    stream.on("error", () => undefined).on("close", () => session.destroy());
    stream.on("wantTrailers", () =>
      stream.sendTrailers({
        "grpc-status": last["grpc-status"] ?? "14",
        "grpc-message": last["grpc-message"],
      }),
    );
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.pipe(request).pipe(stream);
  });
  return listen(t, server);
}

export function balanceConnections(
  t: TestContext,
  members: readonly Pick<Member, "clientPort">[],
): Promise<string> {
  let turn = 0;
  const server = net.createServer((client) => {
    const member = net.connect(members[turn++ % members.length]!.clientPort, "127.0.0.1");
    client.on("error", () => undefined).on("close", () => member.destroy());
    member.on("error", () => client.destroy());
    client.pipe(member).pipe(client);
  });
  return listen(t, server);
}
