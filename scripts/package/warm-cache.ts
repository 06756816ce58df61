/**
 * Stores kvorumctl's code cache in the package, for users who cannot write one. It is bundled as `dist/warm-cache.cjs`,
 * which runs at installation. V8 caches only functions that have run, so it runs a `put` against a server of its own.
 */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { accessSync, constants, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

/** This gRPC frame holds a response with an empty header. */
const RESPONSE = Buffer.from("00000000020a00", "hex");

async function warmCache(): Promise<void> {
  accessSync(__dirname, constants.W_OK);
  process.umask(0o022);
  const directory = mkdtempSync(join(tmpdir(), "kvorum-"));
  const server = createServer((request, response) => {
    request.resume().on("end", () => {
      response.setHeader("content-type", "application/grpc");
      response.addTrailers({ "grpc-status": "0" });
      response.end(RESPONSE);
    });
  });
  try {
    await once(server.listen(join(directory, "socket")), "listening");
    const args = [join(__dirname, "../bin/kvorumctl"), "--endpoints=unix:socket", "put", "k", "v"];
    // The user's contexts and variables must not direct the request to a real cluster.
    const env = { HOME: directory };
    await promisify(execFile)(process.execPath, args, { cwd: directory, env });
  } finally {
    server.close();
    rmSync(directory, { recursive: true });
  }
}

warmCache().catch((error: Error) => {
  console.error(
    `cannot store the code cache, so kvorumctl may start more slowly: ${error.message}`,
  );
  process.exitCode = 1;
});
