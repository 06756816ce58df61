/** Lets the command of `cluster roll` act on members that the test process owns. */
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { makeTempDir } from "./cleanup.ts";

const CLIENT = `http.get({ socketPath: process.argv[1], path: "/" + process.argv[2] }, (response) =>
  process.exit(response.statusCode === 200 ? 0 : 1))`;

export interface RestartService {
  /** The arguments of `cluster roll`, from `--` on. */
  readonly command: readonly string[];
  /** The handler has thrown these errors. Each has also made the command fail. */
  readonly errors: readonly unknown[];
  readonly close: () => void;
}

export async function startRestartService(
  restart: (name: string) => Promise<void>,
): Promise<RestartService> {
  const socket = join(makeTempDir("restart"), "socket");
  const errors: unknown[] = [];
  const server = createServer(({ url = "" }, response) => {
    void restart(url.slice(1)).then(
      () => response.end(),
      (error: unknown) => {
        errors.push(error);
        response.writeHead(500).end();
      },
    );
  });
  await once(server.listen(socket).unref(), "listening");
  const command = ["--", process.execPath, "-e", CLIENT, socket, "{name}"];
  return { command, errors, close: () => server.close().closeAllConnections() };
}
