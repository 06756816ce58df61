/** Creates watchers in bulk over plain HTTP/2, without a client's state for each. */
import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import { WatchCreateRequest, WatchRequest } from "@kvorum/proto";

export function openWatchStream(session: ClientHttp2Session): ClientHttp2Stream {
  const headers = { ":method": "POST", "content-type": "application/grpc" };
  return session.request({ ...headers, ":path": "/etcdserverpb.Watch/Watch" });
}

export function watchFrame(key: string, rangeEnd = ""): Buffer {
  const createRequest = WatchCreateRequest.create({
    key: Buffer.from(key),
    rangeEnd: Buffer.from(rangeEnd),
  });
  const message = WatchRequest.encode(WatchRequest.create({ createRequest }));
  const frame = Buffer.concat([Buffer.alloc(5), message]);
  frame.writeUInt32BE(message.length, 1);
  return frame;
}
