/** Decodes Kubernetes' CBOR, in which strings are byte strings and binary data is tagged as base64. */
import { DecodeError, toBuffer } from "@kvorum/proto";
import { decode, type DecodeOptions } from "cborg";
import { descend, finiteNumber, sortedMap, type Tree } from "./tree.ts";

/** The tag "self-described CBOR" of RFC 8949, with which every stored object starts. */
export const CBOR_PREFIX: Buffer = Buffer.from([0xd9, 0xd9, 0xf7]);
const [SELF_DESCRIBED_TAG, BASE64_TAG] = [55799, 22];

const OPTIONS: DecodeOptions = {
  useMaps: true,
  allowUndefined: false,
  tags: {
    [SELF_DESCRIBED_TAG]: (content): unknown => content(),
    [BASE64_TAG]: (content): unknown => {
      const value: unknown = content();
      return value instanceof Uint8Array ? toBuffer(value).toString("base64") : value;
    },
  },
};

function toName(key: unknown): string {
  if (typeof key === "string") return key;
  if (key instanceof Uint8Array) return toBuffer(key).toString("utf8");
  throw new DecodeError("a map key is not a string");
}

function toTree(value: unknown, depth: number): Tree {
  if (value instanceof Uint8Array) return toBuffer(value).toString("utf8");
  if (typeof value === "number") {
    return Number.isSafeInteger(value) ? BigInt(value) : finiteNumber(value);
  }
  if (Array.isArray(value)) return value.map((item) => toTree(item, descend(depth)));
  if (!(value instanceof Map)) return value as Tree;
  return sortedMap([...value].map(([key, item]) => [toName(key), toTree(item, descend(depth))]));
}

export function decodeCbor(bytes: Buffer, depth = 0): Tree {
  let value: unknown;
  try {
    value = decode(bytes, OPTIONS);
  } catch {
    // The library's message may quote the data, which may be a Secret.
    throw new DecodeError("invalid CBOR");
  }
  return toTree(value, depth);
}
