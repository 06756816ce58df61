/** The worker thread of `sha256.ts`. It answers each buffer with null, and null with the digest. */
import { createHash } from "node:crypto";
import { parentPort } from "node:worker_threads";

const port = parentPort!;
const hash = createHash("sha256");

port.on("message", (bytes: Uint8Array | null) => {
  if (bytes !== null) hash.update(bytes);
  port.postMessage(bytes === null ? hash.digest() : null);
});
