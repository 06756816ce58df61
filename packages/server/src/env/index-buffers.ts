/** Counts the buffers of the process's key indexes. They grow with the store, while all other buffers have a budget. */
let allocatedBytes = 0;
const registry = new FinalizationRegistry<number>((bytes) => (allocatedBytes -= bytes));

/** Counts the bytes until all views of their buffer are collected, and returns them. */
export function trackIndexBuffer<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  allocatedBytes += bytes.length;
  registry.register(bytes.buffer, bytes.length);
  return bytes;
}

export function indexBufferBytes(): number {
  return allocatedBytes;
}
