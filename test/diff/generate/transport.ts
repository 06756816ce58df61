/** Calls that violate the gRPC-over-HTTP/2 protocol rather than the etcd API. */
import { methodPath } from "../methods.ts";
import type { CallStep, Sequence, Request } from "../sequence.ts";
import { frame } from "../raw-grpc.ts";

const RANGE = methodPath("Range");
const KEY_A = Buffer.of(10, 1, 97);

function call(
  request: Request,
  metadata: Readonly<Record<string, string>> = {},
  path: string = RANGE,
): CallStep {
  return { do: "call", path, request, metadata };
}

const frames = (...parts: Uint8Array[]): Request => ({
  $frames: Buffer.concat(parts).toString("hex"),
});

const compressed = Buffer.from(frame(KEY_A)).fill(1, 0, 1);
const validRequest: Request = { key: "a" };

const STEPS: readonly CallStep[] = [
  call(validRequest, {}, "/etcdserverpb.KV/Nothing"),
  call(validRequest, {}, "/etcdserverpb.Nothing/Range"),
  call(validRequest, {}, "/nothing"),
  call(validRequest, {}, "/"),
  call(frames()),
  call(frames(frame(KEY_A), frame(KEY_A))),
  call(frames(frame(KEY_A).subarray(0, 6))),
  call(frames(frame(KEY_A).subarray(0, 3))),
  call(frames(compressed)),
  call(frames(compressed), { "grpc-encoding": "gzip" }),
  call(frames(compressed), { "grpc-encoding": "bogus" }),
  call(frames(frame(KEY_A)), { "grpc-encoding": "bogus" }),
  call(frames(Buffer.from(frame(KEY_A)).fill(7, 0, 1))),
  call(frames(Buffer.of(0, 0xff, 0xff, 0xff, 0xff, 10, 1, 97))),
  call(validRequest, { "content-type": "application/grpc+proto" }),
  call(validRequest, { "content-type": "application/grpc+json" }),
  call(validRequest, { "content-type": "application/grpc;x" }),
  call(validRequest, { "content-type": "application/grpcx" }),
  call(validRequest, { "content-type": "text/plain" }),
  call(validRequest, { ":method": "GET" }),
  call(validRequest, { ":method": "PUT" }),
  call(validRequest, { "grpc-timeout": "5S" }),
  call(validRequest, { "grpc-timeout": "0S" }),
  call(validRequest, { "grpc-timeout": "1n" }),
  call(validRequest, { "grpc-timeout": "S" }),
  call(validRequest, { "grpc-timeout": "5X" }),
  call(validRequest, { "grpc-timeout": "-5S" }),
  call(validRequest, { "grpc-timeout": "123456789S" }),
  call(validRequest, { "x-data-bin": "AAEC" }),
  call(validRequest, { "x-data-bin": "%%%" }),
  call(validRequest, { "client-api-version": "\xff\xfe" }),
  call(validRequest, { "grpc-accept-encoding": "gzip" }),
  call({ key: { $repeat: "k", count: 2_200_000 } }),
  call(validRequest, { "x-large": "v".repeat(20_000) }),
  call({ $bytes: "ffff" }),
];

export function transportSequence(): Sequence {
  return { seed: 0, flags: {}, steps: STEPS };
}
