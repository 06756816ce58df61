/** A leader applies some of its own requests from memory, so they must equal what the others decode from the log. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DecodeError, KV, type MessageType } from "@kvorum/proto";
import { readRequest } from "../../packages/server/src/api/json-gateway/json-request.ts";
import { runToEnd, UNMETERED } from "../../packages/server/src/base/lib/steps.ts";
import { Prng } from "../../packages/server/src/base/lib/testing/prng.ts";
import { ValueError } from "../../packages/server/src/base/lib/value-error.ts";
import {
  decodeRaftRequest,
  encodeRaftRequest,
  type RaftRequest,
} from "../../packages/server/src/store/state/raft-request.ts";
import { toJson, toProtobuf, type Tree } from "./message-tree.ts";
import { listVariations, searchLimits } from "./variations.ts";
import { Vocabulary } from "./vocabulary.ts";

type Decoder = (type: MessageType<unknown>, request: Tree) => unknown;

const DECODERS: Readonly<Record<string, Decoder>> = {
  gRPC: (type, request) => type.decode(toProtobuf(request)),
  JSON: (type, request) => runToEnd(readRequest(type, toJson(request), UNMETERED)),
};
const TYPES = {
  put: KV.put.requestType,
  deleteRange: KV.deleteRange.requestType,
  txn: KV.txn.requestType,
} as Readonly<Record<string, MessageType<unknown>>>;
const caller = {
  kind: "client",
  user: "ann",
  authRevision: 7,
  client: { address: "127.0.0.1", name: "app" },
};

for (const [kind, type] of Object.entries(TYPES)) {
  for (const [protocol, decode] of Object.entries(DECODERS)) {
    test(`every ${kind} that is decoded from ${protocol} is decoded from the log unchanged`, async () => {
      const source = { prng: new Prng(1), vocabulary: new Vocabulary() };
      let compared = 0;
      for (const { name, apply, bounds = [0n, 0n] as const } of listVariations(type)) {
        const ordinary = source.vocabulary.drawMessage(source.prng, type);
        await searchLimits(bounds, (size) => {
          let message: unknown;
          try {
            message = decode(type, apply(ordinary, source, size));
          } catch (error) {
            if (error instanceof DecodeError || error instanceof ValueError) return "rejected";
            throw error;
          }
          const request = { kind, message, caller, timeMs: 1 } as RaftRequest;
          assert.deepEqual(
            decodeRaftRequest(encodeRaftRequest(1n, request)).request,
            request,
            name,
          );
          compared++;
          return "decoded";
        });
      }
      assert.ok(compared > 0);
    });
  }
}
