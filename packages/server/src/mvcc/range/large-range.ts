/**
 * Large range responses are encoded while they are sent. Encoding 100,000 versions at once would block the
 * event loop for much of an election timeout and double the memory use. Stored records are already in wire
 * format, so sending only adds the field headers.
 */
import { KeyValue, RangeResponse, ResponseHeader } from "@kvorum/proto";
import type { LongMessage } from "../../lib/long-message.ts";
import type { SlabPool } from "../../lib/slab-pool.ts";
import { RecordBuffer } from "../records/record-buffer.ts";
import type { RangePlan, Selection } from "./range.ts";
import { RangeMessage } from "./range-message.ts";
import type { TimeSlicer } from "../time-slicer.ts";

/** Versions encoded between clock checks. */
const KEYS_PER_SLICE = 128;

export class LargeRangeResponse implements RangeResponse {
  header: ResponseHeader | undefined;
  readonly more: boolean;
  readonly count: number;
  readonly #records: RecordBuffer;
  #kvs: KeyValue[] | undefined;

  constructor(
    header: ResponseHeader | undefined,
    { more, count }: { readonly more: boolean; readonly count: number },
    records: RecordBuffer,
  ) {
    this.header = header;
    this.more = more;
    this.count = count;
    this.#records = records;
  }

  /** Decoded on first use. */
  get kvs(): KeyValue[] {
    const records = this.#records;
    this.#kvs ??= Array.from({ length: records.size }, (_none, i) =>
      KeyValue.decode(records.at(i)),
    );
    return this.#kvs;
  }

  /** The response must not be empty. */
  get lastKey(): Uint8Array {
    return KeyValue.decode(this.#records.at(this.#records.size - 1)).key;
  }

  get size(): number {
    return this.#records.size;
  }

  /** Wire size of all `kvs`. */
  get bytes(): number {
    return this.#records.fieldBytes;
  }

  /** Returns a response with the same records and the given fields. This response must not be used afterward. */
  withFields(
    fields: Partial<Pick<RangeResponse, "header" | "more" | "count">>,
  ): LargeRangeResponse {
    const { header, more = false, count = 0 } = fields;
    return new LargeRangeResponse(header, { more, count }, this.#records);
  }

  /** Returns the message in wire format. Call it only once, because sending the message releases its records. */
  encode(): LongMessage {
    const { header, more, count } = this;
    const head = RangeResponse.encode(RangeResponse.create(header === undefined ? {} : { header }));
    const tail = RangeResponse.encode(RangeResponse.create({ more, count }));
    return new RangeMessage(head, this.#records, tail);
  }
}

/** Builds the response for an `isPassThrough` plan whose records have all been read. */
export function finishLargeRange(
  { currentRevision }: RangePlan,
  { total, hasMore }: Selection,
  records: RecordBuffer,
): LargeRangeResponse {
  records.trim();
  const header = ResponseHeader.create({ revision: currentRevision });
  return new LargeRangeResponse(header, { more: hasMore, count: total }, records);
}

/** Encodes, in time slices, a response that was sorted, filtered or stripped of its values. */
export async function encodeLargeRange(
  response: RangeResponse,
  pool: SlabPool,
  slicer: TimeSlicer,
): Promise<LargeRangeResponse> {
  const records = new RecordBuffer(pool);
  for (const [i, kv] of response.kvs.entries()) {
    records.push(KeyValue.encode(kv));
    if (i % KEYS_PER_SLICE === 0) await slicer.pause();
  }
  records.trim();
  const header = response.header ?? ResponseHeader.create();
  return new LargeRangeResponse(header, response, records);
}
