import assert from "node:assert/strict";
import { once } from "node:events";
import type { RequestListener, ServerResponse } from "node:http";
import { connect, createServer, type Socket } from "node:net";
import { text as readText } from "node:stream/consumers";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { nodeClock } from "../../base/env/node-env.ts";
import { serveHttp1 } from "./http1-first-request.ts";
import { createHttp1Server, type Http1ServerOptions } from "./http1-server.ts";

const echoTarget: RequestListener = ({ url, headers }, response) => {
  response.end(`${url} at ${headers.host}`);
};

/** Runs `body` against a server on an ephemeral port. `open` returns a new client connection. */
async function withServer(
  body: (open: () => Promise<Socket>, close: () => void) => Promise<void>,
  listener = echoTarget,
  options: Partial<Http1ServerOptions> = {},
): Promise<void> {
  const http1 = createHttp1Server(listener, { clock: nodeClock, ...options });
  const server = createServer((socket) => serveHttp1(http1, socket));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const clients: Socket[] = [];
  const open = async (): Promise<Socket> => {
    const socket = connect(address.port, "127.0.0.1");
    socket.on("error", () => undefined);
    clients.push(socket);
    await once(socket, "connect");
    return socket;
  };
  try {
    await body(open, () => http1.close());
  } finally {
    for (const client of clients) client.destroy();
    http1.close();
    server.close();
  }
}

/** Returns everything received until the server closes the connection. */
async function readAll(socket: Socket): Promise<string> {
  let text = "";
  socket.on("data", (chunk: Buffer) => (text += chunk.toString()));
  await once(socket, "close");
  return text;
}

test("a request target is normalized, and an absolute one overrides the Host header", () =>
  withServer(async (open) => {
    for (const [target, parsed] of [
      [
        "http://db.example:2379/health?serializable=true",
        "/health?serializable=true at db.example:2379",
      ],
      ["http://db.example", "/ at db.example"],
      ["/health", "/health at other.example"],
      ["http://db.example/a/../b", "/a/../b at db.example"],
      ["http://db.example?a", "/?a at db.example"],
      ["/%68ealth%2F%2e%2568?%68", "/health%2F%2e%2568?%68 at other.example"],
      ["/%%36%38", "/%%36%38 at other.example"],
      ["/é?é", "/%c3%a9?%c3%a9 at other.example"],
      ["*", "* at other.example"],
    ]) {
      const socket = await open();
      socket.write(`GET ${target} HTTP/1.1\r\nhost: other.example\r\nconnection: close\r\n\r\n`);
      const reply = await readAll(socket);
      assert.equal(reply.split("\r\n\r\n", 2)[1], parsed);
    }
  }));

test("an oversized header gets 431, no matter how much data follows", () =>
  withServer(async (open) => {
    const socket = await open();
    const reply = readAll(socket);
    socket.write(`GET / HTTP/1.1\r\nhost: a\r\nx-long: ${"x".repeat(20_000)}`);
    for (let count = 0; count < 100; count++) socket.write("x".repeat(20_000));
    socket.end();
    assert.match(await reply, /^HTTP\/1\.1 431 .*\r\n\r\nthe request line and headers .*\n$/s);
  }));

test("a malformed HTTP/1.1 request gets 400", () =>
  withServer(async (open) => {
    const socket = await open();
    socket.write("GET / HTTP/1.1\r\nhost: a\r\ncontent-length: many\r\n\r\n");
    assert.match(await readAll(socket), /^HTTP\/1\.1 400 Bad Request\r\n/);
  }));

test("incomplete request headers get 408 after the timeout", () =>
  withServer(
    async (open) => {
      const socket = await open();
      socket.write("GET / HTTP/1.1\r\nhost: a\r\n");
      assert.match(await readAll(socket), /^HTTP\/1\.1 408 Request Timeout\r\n/);
    },
    echoTarget,
    { headerTimeoutMs: 50 },
  ));

test("a connection with an unread response is closed, but one with an idle response stays open", () => {
  const callbacks: (() => void)[] = [];
  return withServer(
    async (open) => {
      const [idle, unread] = [await open(), await open()];
      idle.write("GET /silent HTTP/1.1\r\nhost: a\r\n\r\n");
      await once(idle, "data");
      unread.pause();
      unread.write("GET /long HTTP/1.1\r\nhost: a\r\n\r\n");
      await new Promise<void>((resolve) => callbacks.push(resolve));
      const more = once(idle, "data");
      callbacks[0]!();
      assert.match(String((await more)[0]), /more/);
    },
    (request, response) => {
      if (request.url === "/silent") {
        response.write("begun");
        callbacks.push(() => void response.write("more"));
        return;
      }
      response.once("close", () => callbacks.at(-1)!());
      response.end(Buffer.alloc(64 * 1024 * 1024));
    },
    { unreadTimeoutMs: 100 },
  );
});

test("idle connections close with the server", () =>
  withServer(async (open, close) => {
    const socket = await open();
    socket.write("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    await once(socket, "data");
    const closed = once(socket, "close");
    close();
    await closed;
  }));

test("a pipelined response is closed when its client disconnects", async () => {
  const responses: ServerResponse[] = [];
  const received = Promise.withResolvers<void>();
  await withServer(
    async (open) => {
      const socket = await open();
      socket.write("GET / HTTP/1.1\r\nhost: a\r\n\r\n".repeat(2));
      await received.promise;
      assert.equal(responses[1]!.socket, null);
      socket.destroy();
      await Promise.all(responses.map((response) => once(response, "close")));
    },
    (_request, response) => {
      if (responses.push(response) === 2) received.resolve();
    },
  );
});

test("a first request with a bare LF is served however it arrives, and ends its connection", () =>
  withServer(
    async (open) => {
      for (const head of [
        "POST / HTTP/1.1\nhost: a\ncontent-length: 4\n\n",
        "POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 4\r\n\n",
        "POST / HTTP/1.0\r\nconnection: keep-alive\ncontent-length: 4\r\n\r\n",
      ]) {
        const request = `${head}a\n\nb`;
        for (const pieces of [[request], request.split("")]) {
          const socket = (await open()).setNoDelay();
          const reply = readAll(socket);
          for (const piece of pieces) await nextTurn(socket.write(piece));
          assert.match(await reply, /^HTTP\/1\.1 200 .*Connection: close.*\r\n\r\na\n\nb$/s);
        }
      }
    },
    (request, response) => void readText(request).then((body) => response.end(body)),
  ));

test("a bare LF cannot smuggle a request", async () => {
  const served: unknown[] = [];
  const smuggled = "GET /smuggled HTTP/1.1\r\nhost: a\r\n\r\n";
  // A proxy that reads the LF as part of a value sees one request with a body.
  const carrier = `GET /carrier HTTP/1.1\r\nhost: a\r\nx: a\n\n${smuggled}`;
  await withServer(
    async (open) => {
      for (const before of ["", "GET /first HTTP/1.1\r\nhost: a\r\n\r\n"]) {
        const socket = await open();
        socket.write(before + carrier);
        await readAll(socket);
      }
    },
    ({ url }, response) => {
      served.push(url);
      response.end();
    },
  );
  assert.deepEqual(served, ["/carrier", "/first"]);
});

test("whatever follows a complete request cannot replace its response", () =>
  withServer(
    async (open) => {
      const put = (end: string, extra = ""): string =>
        `POST / HTTP/1.1${end}host: a${end}${extra}content-length: 1${end}${end}x`;
      const [lf, crlf] = [put("\n"), put("\r\n")];
      for (const [bytes, statuses] of [
        [lf + lf, "200"],
        [lf + crlf, "200"],
        [`${lf} \n`, "200"],
        [crlf + lf, "200,400"],
        [`${crlf}${crlf}junk\r\n`, "200,200,400"],
        [put("\r\n", "connection: close\r\n") + crlf, "200"],
      ] as const) {
        const socket = await open();
        socket.write(bytes);
        const reply = await readAll(socket);
        assert.equal(reply.match(/(?<=HTTP\/1\.1 )\d{3}/g)?.join(), statuses, bytes);
      }
    },
    (_request, response) => void setImmediate(() => response.end()),
  ));

test("a stream that is followed by junk ends when its client disconnects", async () => {
  const opened = Promise.withResolvers<ServerResponse>();
  await withServer(
    async (open) => {
      const socket = await open();
      socket.write("GET / HTTP/1.1\r\nhost: a\r\n\r\njunk\r\n");
      const closed = once(await opened.promise, "close");
      socket.end();
      await closed;
    },
    (_request, response) => opened.resolve(response),
  );
});
