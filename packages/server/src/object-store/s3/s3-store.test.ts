import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import type { Clock } from "../../env/env.ts";
import { nodeClock, nodeRandom } from "../../env/node-env.ts";
import { NodeFileSystem } from "../../env/node-file-system.ts";
import { ManualClock } from "../../env/testing/manual-clock.ts";
import { readObject } from "../object-store.ts";
import { openObjectStore } from "../open-store.ts";
import { parseStoreUrl, type S3Url } from "../store-url.ts";
import { reusedChunks } from "../testing/store-conformance.ts";
import { bucketUrl } from "./s3-client.ts";
import { partBytes } from "./upload.ts";

const KEYS = { AWS_ACCESS_KEY_ID: "HUSH-ID", AWS_SECRET_ACCESS_KEY: "HUSH-SECRET" };
const MIB = 1024 * 1024;

type Handler = (request: IncomingMessage, response: ServerResponse, count: number) => unknown;

/** Starts a scripted server. Backoffs end at once, and timeouts only when the test advances `timeouts`. */
async function mock(t: TestContext, handler: Handler) {
  const requests: { line: string; headers: IncomingMessage["headers"]; body: Buffer }[] = [];
  const server = createServer((request, response) => {
    const onBody = (body: Buffer): void => {
      requests.push({ line: `${request.method} ${request.url}`, headers: request.headers, body });
      handler(request, response, requests.length);
    };
    buffer(request).then(onBody, () => undefined);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const home = mkdtempSync(join(tmpdir(), "kvorum-aws-"));
  t.after(async () => {
    rmSync(home, { recursive: true });
    server.closeAllConnections();
    await once(server.close(), "close");
  });
  const timeouts = new ManualClock();
  const clock: Clock = {
    ...nodeClock,
    setTimer: (ms, done) =>
      ms < 5_000 ? nodeClock.setTimer(0, done) : timeouts.setTimer(ms, done),
  };
  const files = {
    AWS_CONFIG_FILE: join(home, "config"),
    AWS_SHARED_CREDENTIALS_FILE: join(home, "credentials"),
  };
  const open = async (query: string, environment: Record<string, string>) => {
    const env = { fs: new NodeFileSystem(), random: nodeRandom, clock };
    const url = parseStoreUrl(`s3://bucket/p?${query}`);
    const store = await openObjectStore(url, env, { ...files, ...environment });
    t.after(() => store.close());
    return store;
  };
  const store = await open(`endpoint=${endpoint}`, KEYS);
  return { store, open, endpoint, files, requests, timeouts };
}

function fail(response: ServerResponse, status: number, code: string, more = ""): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code>${more}</Error>`);
}

const accept: Handler = (_, response) => response.writeHead(200, { etag: '"1"' }).end();

function page(keys: string[], token?: string): string {
  const contents = keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`);
  const next = `<IsTruncated>true</IsTruncated><NextContinuationToken>${token}</NextContinuationToken>`;
  return `<ListBucketResult>${token === undefined ? "" : next}${contents.join("")}</ListBucketResult>`;
}

test("a listing follows short and empty pages, and is sorted", async (t) => {
  const pages = [
    page(["p/z", "p/folder/"], "a+&amp;"),
    page([], "b"),
    page(["p/cut"]).slice(0, -5),
    page(["p/&#x61;&lt;&#39;", "p/z", "other"]),
  ];
  const { store, requests } = await mock(t, (_, response, count) => response.end(pages[count - 1]));
  assert.deepEqual(
    (await store.list("")).map(({ name }) => name),
    ["a<'", "z"],
  );
  assert.match(requests[1]!.line, /continuation-token=a%2B%26$/);
});

test("a server that is not S3 never passes for storage", async (t) => {
  const { store } = await mock(t, (_, response) => response.end("<html>Welcome</html>"));
  const notS3 = { kind: "misconfigured", message: /not from an S3 API/ };
  await assert.rejects(store.list(""), notS3);
  await assert.rejects(store.put("a", Buffer.of(1)), notS3);
  const looping = await mock(t, (_, response) => response.end(page(["p/a"], "same")));
  await assert.rejects(looping.store.list(""), notS3);
});

test("a put carries both hashes, and transient errors are retried a few times", async (t) => {
  const { store, requests } = await mock(t, (request, response, count) => {
    if (count === 1) request.socket.destroy();
    else if (count === 3) accept(request, response, count);
    else fail(response, 503, "SlowDown");
  });
  await store.put("a", Buffer.from("data"));
  const { headers } = requests[2]!;
  assert.equal(headers["content-md5"], createHash("md5").update("data").digest("base64"));
  assert.equal(headers["x-amz-content-sha256"], createHash("sha256").update("data").digest("hex"));
  await assert.rejects(store.put("a", Buffer.of(1)), { kind: "unavailable", message: /SlowDown/ });
  assert.equal(requests.length, 8);
});

test("an error inside a 200 response fails and aborts a multipart upload", async (t) => {
  const { store, requests } = await mock(t, (request, response, count) => {
    if (request.method !== "POST") return accept(request, response, count);
    if (count > 1) return fail(response, 200, "InternalError");
    return response.end(
      "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>",
    );
  });
  await assert.rejects(store.putStream("a", reusedChunks(Buffer.alloc(8 * MIB + 1)), 0), {
    kind: "unavailable",
    message: /^cannot write s3:\/\/bucket\/p\/a: the server failed \(InternalError\)/,
  });
  assert.equal(requests.at(-1)!.line, "DELETE /bucket/p/a?uploadId=u");
});

test("part sizes keep an object within 10,000 parts", () => {
  for (const expected of [0, 500_000 * MIB]) {
    const sizes = Array.from({ length: 10_000 }, (_, index) => partBytes(expected, index));
    assert.ok(sizes.reduce((sum, size) => sum + size) > 500_000 * MIB);
  }
});

test("a stalled request times out", async (t) => {
  const { store, timeouts, requests } = await mock(t, () => timeouts.advance(10_000));
  await assert.rejects(store.list(""), { kind: "unavailable", message: /has not responded/ });
  assert.equal(requests.length, 2);
});

test("an interrupted download resumes, unless the object has changed", async (t) => {
  for (const mode of ["range", "ignores range", "changed"]) {
    let interrupt = (): void => undefined;
    const { store, requests, timeouts } = await mock(t, (request, response, count) => {
      const etag = mode === "changed" ? `"${count}"` : '"1"';
      if (count === 1) {
        interrupt = () =>
          mode === "range" ? timeouts.advance(10_000) : void request.socket.destroy();
        response.writeHead(200, { etag, "content-length": 6 }).write("abc");
      } else if (mode === "range") {
        response.writeHead(200, { etag, "content-range": "bytes 3-5/6" }).end("def");
      } else response.writeHead(200, { etag }).end("abcdef");
    });
    const chunks = store.get("a")[Symbol.asyncIterator]();
    assert.equal(String((await chunks.next()).value), "abc");
    const next = chunks.next();
    setImmediate(interrupt);
    if (mode === "changed") await assert.rejects(next, /changed during the download/);
    else assert.deepEqual([String((await next).value), (await chunks.next()).done], ["def", true]);
    assert.equal(requests[1]!.headers.range, "bytes=3-");
  }
});

test("errors name their remedy and hide credentials", async (t) => {
  for (const [status, code, kind, message] of [
    [403, "RequestTimeTooSkewed", "misconfigured", /clock differs.*GMT/],
    [
      403,
      "AccessDenied",
      "denied",
      /no key <hidden>\); check the credentials from the environment/,
    ],
    [400, "ExpiredToken", "denied", /rejected the credentials/],
    [404, "NoSuchBucket", "misconfigured", /bucket bucket does not exist/],
    [404, "", "misconfigured", /not from an S3 API/],
  ] as const) {
    const more = "<Message>no key\nHUSH-ID</Message>";
    const { store } = await mock(t, (_, response) => fail(response, status, code, more));
    await assert.rejects(readObject(store, "a"), { kind, message });
    await assert.rejects(store.list(""), (error) => !inspect(error).includes("HUSH"));
  }
});

test("the bucket's region is adopted, unless another is configured", async (t) => {
  const { store, open, endpoint } = await mock(t, (request, response, count) =>
    request.headers.authorization?.includes("/eu-west-1/")
      ? accept(request, response, count)
      : fail(response, 400, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>"),
  );
  await store.put("a", Buffer.of(1));
  const pinned = await open("", { ...KEYS, AWS_ENDPOINT_URL: endpoint, AWS_REGION: "us-west-2" });
  await assert.rejects(pinned.put("a", Buffer.of(1)), /in region eu-west-1, not us-west-2/);
});

test("a profile gives the endpoint, region and keys, and is read again after a failure", async (t) => {
  const { open, endpoint, files, requests } = await mock(t, (request, response, count) =>
    request.headers.authorization?.includes("=old/")
      ? fail(response, 403, "InvalidAccessKeyId")
      : accept(request, response, count),
  );
  const store = await open("profile=backup", KEYS);
  const put = () => store.put("a", Buffer.of(1));
  await assert.rejects(put(), { kind: "misconfigured", message: /"backup" is in neither/ });
  writeFileSync(
    files.AWS_CONFIG_FILE,
    `[profile backup]\r\nregion = eu-north-1 # near\r\nservices = own\r\n[services own]\r\ns3 =\r\n  endpoint_url = ${endpoint}\r\n`,
  );
  const setKey = (id: string): void =>
    writeFileSync(
      files.AWS_SHARED_CREDENTIALS_FILE,
      `[backup]\naws_access_key_id=${id}\naws_secret_access_key=s\naws_session_token=token\n`,
    );
  setKey("old");
  await assert.rejects(put(), { kind: "denied", message: /from the AWS profile "backup"/ });
  setKey("new");
  await put();
  assert.match(requests.at(-1)!.headers.authorization!, /=new\/\d+\/eu-north-1\//);
  assert.equal(requests.at(-1)!.headers["x-amz-security-token"], "token");
});

test("malformed variables are rejected when the store is opened", async (t) => {
  const { open, endpoint } = await mock(t, accept);
  const query = `endpoint=${endpoint}`;
  await assert.rejects(open(query, { AWS_ACCESS_KEY_ID: "id" }), /only one of/);
  await assert.rejects(open(query, { ...KEYS, AWS_SESSION_TOKEN: "a\nb" }), /has a line break/);
  await assert.rejects(
    open("", { ...KEYS, AWS_ENDPOINT_URL_S3: "host" }),
    /_S3 is not an HTTP URL/,
  );
});

test("only AWS is addressed by host name by default", () => {
  const address = (text: string, endpoint?: string): string =>
    bucketUrl(parseStoreUrl(text) as S3Url, endpoint, "eu-west-1");
  assert.equal(address("s3://b"), "https://b.s3.eu-west-1.amazonaws.com");
  assert.equal(address("s3://b.c"), "https://s3.eu-west-1.amazonaws.com/b.c");
  assert.equal(address("s3://b", "https://host"), "https://host/b");
  assert.equal(address("s3://b?path-style=false", "https://host"), "https://b.host");
  assert.throws(() => address("s3://b?path-style=false", "http://127.0.0.1"), /host name/);
});

test("only uploads that started before the limit are aborted", async (t) => {
  const uploads = [1, 3].map(
    (day) =>
      `<Upload><Key>p/a</Key><UploadId>u${day}</UploadId><Initiated>2030-01-0${day}T00:00:00.000Z</Initiated></Upload>`,
  );
  const { store, requests } = await mock(t, (_, response) =>
    response.end(`<ListMultipartUploadsResult>${uploads.join("")}</ListMultipartUploadsResult>`),
  );
  await store.removeAbandonedUploads("", Date.parse("2030-01-02"));
  assert.deepEqual(
    requests.map(({ line }) => line),
    ["GET /bucket/?uploads=&prefix=p%2F", "DELETE /bucket/p/a?uploadId=u1"],
  );
});
