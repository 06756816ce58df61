import { isUtf8 } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { TreeError } from "../tree-error.ts";

/** Reads the whole request body. Rejects with a `TreeError`, or with the connection's error. */
export async function readBody(request: IncomingMessage, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  // Keep the connection open for the response.
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    bytes += (chunk as Buffer).length;
    if (bytes > bytesMax) throw new TreeError(210, `the body is larger than ${bytesMax} bytes`);
    chunks.push(chunk as Buffer);
  }
  const body = Buffer.concat(chunks);
  if (!isUtf8(body)) throw new TreeError(210, "the body is not valid UTF-8");
  return body.toString();
}
