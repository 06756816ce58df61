/** Parses an incoming snapshot upload: one framed Raft message followed by the snapshot data. */
import { decodeMessage } from "../raft/codec.ts";
import type { Message } from "../raft/messages.ts";
import { SNAPSHOT_MESSAGE_BYTES_MAX } from "./protocol.ts";

const HEADER_BYTES = 4;

export interface SnapshotUpload {
  readonly message: Message;
  /** The snapshot data. Iteration fails if the sender aborts. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** Reads the message; the caller reads the chunks. */
export async function readSnapshotUpload(body: AsyncIterable<Buffer>): Promise<SnapshotUpload> {
  const source = body[Symbol.asyncIterator]();
  let buffered = Buffer.alloc(0);
  const readUntil = async (bytes: number): Promise<void> => {
    while (buffered.length < bytes) {
      const { done, value } = await source.next();
      if (done === true) {
        throw new Error("snapshot upload ended before its Raft message was complete");
      }
      buffered = Buffer.concat([buffered, value]);
    }
  };
  await readUntil(HEADER_BYTES);
  const length = buffered.readUInt32LE(0);
  if (length > SNAPSHOT_MESSAGE_BYTES_MAX) {
    throw new RangeError(`snapshot message of ${length} bytes exceeds the limit`);
  }
  await readUntil(HEADER_BYTES + length);
  const message = decodeMessage(buffered.subarray(HEADER_BYTES, HEADER_BYTES + length));
  return { message, chunks: remainingChunks(buffered.subarray(HEADER_BYTES + length), source) };
}

async function* remainingChunks(
  first: Buffer,
  source: AsyncIterator<Buffer>,
): AsyncIterable<Uint8Array> {
  if (first.length > 0) yield first;
  for (let next = await source.next(); next.done !== true; next = await source.next()) {
    yield next.value;
  }
}
