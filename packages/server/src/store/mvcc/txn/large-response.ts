/** Responses of transactions and deletes that are too large to encode in one event-loop iteration. */
import {
  DeleteRangeResponse,
  isBytes,
  type KeyValue,
  type RangeResponse,
  type ResponseHeader,
  ResponseOp,
  TxnResponse,
} from "@kvorum/proto";
import { ConcatenatedMessage, type LongMessage } from "../../../base/lib/long-message.ts";
import type { Meter, Steps } from "../../../base/lib/steps.ts";
import { VARINT_BYTES_MAX, writeVarint } from "../../../base/lib/varint.ts";
import { LargeRangeResponse } from "../range/large-range.ts";

/** Protobuf tags, by message. */
const DELETE_PREV_KVS = 0x1a;
const TXN_RESPONSES = 0x1a;
const OP_RANGE = 0x0a;
const OP_DELETE_RANGE = 0x1a;
const OP_TXN = 0x22;

type Part = Uint8Array | LongMessage;

export class LargeDeleteResponse implements DeleteRangeResponse {
  header: ResponseHeader | undefined;
  readonly deleted: number;
  readonly previous: LargeRangeResponse;

  constructor({ header, deleted }: DeleteRangeResponse, previous: LargeRangeResponse) {
    this.header = header;
    this.deleted = deleted;
    this.previous = previous;
  }

  /** Decoded on first use. */
  get prevKvs(): KeyValue[] {
    return this.previous.kvs;
  }

  encode(): LongMessage {
    const { header, deleted } = this;
    const head = DeleteRangeResponse.encode({ header, deleted, prevKvs: [] });
    return this.previous.encodeRecords(head, DELETE_PREV_KVS);
  }
}

export function withPrevKvs(
  response: DeleteRangeResponse,
  previous: RangeResponse,
): DeleteRangeResponse {
  if (previous instanceof LargeRangeResponse) return new LargeDeleteResponse(response, previous);
  response.prevKvs = previous.kvs;
  return response;
}

class LargeTxnResponse implements TxnResponse {
  header: ResponseHeader | undefined;
  readonly succeeded: boolean;
  readonly responses: ResponseOp[];
  readonly #parts: Part[];

  /** The first part is a placeholder for the fields before `responses`, since the header is completed later. */
  constructor({ header, succeeded, responses }: TxnResponse, parts: Part[]) {
    this.header = header;
    this.succeeded = succeeded;
    this.responses = responses;
    this.#parts = parts;
  }

  /** Call it only once, because sending the message releases its records. */
  encode(): LongMessage {
    this.#parts[0] = encodeHead(this);
    return new ConcatenatedMessage(this.#parts);
  }
}

export function* encodeTxnResponse(response: TxnResponse, meter: Meter): Steps<TxnResponse> {
  const parts: Part[] = [encodeHead(response)];
  yield* addResponses(parts, response, meter);
  return new LargeTxnResponse(response, parts);
}

function encodeHead({ header, succeeded }: TxnResponse): Uint8Array {
  return TxnResponse.encode({ header, succeeded, responses: [] });
}

/** Returns the number of bytes added. */
function* addResponses(parts: Part[], { responses }: TxnResponse, meter: Meter): Steps<number> {
  let total = 0;
  for (const op of responses) {
    const { responseRange, responseDeleteRange, responseTxn } = op;
    const at = parts.length;
    parts.push(Buffer.alloc(0));
    const add = (part: Part): number => {
      parts.push(part);
      meter.count(1, isBytes(part) ? part.length : 0);
      return part.length;
    };
    let tag: number | undefined;
    let length: number;
    if (responseRange instanceof LargeRangeResponse) {
      [tag, length] = [OP_RANGE, add(responseRange.encode())];
    } else if (responseDeleteRange instanceof LargeDeleteResponse) {
      [tag, length] = [OP_DELETE_RANGE, add(responseDeleteRange.encode())];
    } else if (responseTxn !== undefined) {
      tag = OP_TXN;
      length = add(encodeHead(responseTxn)) + (yield* addResponses(parts, responseTxn, meter));
    } else {
      length = add(ResponseOp.encode(op));
    }
    const inner = tag === undefined ? Buffer.alloc(0) : fieldHeader(tag, length);
    parts[at] = Buffer.concat([fieldHeader(TXN_RESPONSES, inner.length + length), inner]);
    total += parts[at].length + length;
    yield;
  }
  return total;
}

function fieldHeader(tag: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(1 + VARINT_BYTES_MAX);
  bytes[0] = tag;
  return bytes.subarray(0, writeVarint(bytes, 1, length));
}
