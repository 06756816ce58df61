import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { inspect } from "node:util";
import { readObject } from "../object-store.ts";
import { parseStoreUrl, type S3Url } from "../store-url.ts";
import { reusedChunks } from "../testing/store-conformance.ts";
import { bucketUrl } from "./s3-client.ts";
import { accept, fail, KEYS, mock, page } from "./testing/mock-s3.ts";
import { partBytes } from "./upload.ts";

const MIB = 1024 * 1024;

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
  assert.deepEqual(
    requests.map(({ line }) => line.split(" ")[0]),
    ["GET", "HEAD"],
  );
  await assert.rejects(store.put("a", Buffer.of(1)), /has not responded for 10s/);
  assert.equal(requests.length, 4);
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

test("an endpoint that includes the bucket's name is pointed out", async (t) => {
  const { store, open, endpoint } = await mock(t, (_, response) =>
    fail(response, 404, "NoSuchKey"),
  );
  await assert.rejects(readObject(store, "a"), { message: /\/a does not exist$/ });
  const doubled = await open(`endpoint=${endpoint}/bucket`, KEYS);
  const expected = { kind: "not-found", message: /does not exist; .* remove the bucket's name/ };
  await assert.rejects(doubled.list(""), expected);
  await assert.rejects(readObject(doubled, "a"), expected);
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
      `\ufeff[backup]\naws_access_key_id=${id}\naws_secret_access_key=s\naws_session_token=token\n`,
      "utf16le",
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

test("a listing may take minutes while the server responds to probes, but not forever", async (t) => {
  for (const probes of [20, Infinity]) {
    let finish = (): void => undefined;
    const { store, timeouts, timers, requests } = await mock(t, (request, response, count) => {
      if (request.method === "GET") {
        finish = () => void response.end(page(["p/a"]));
        return timeouts.advance(10_000);
      }
      if (count > probes) return finish();
      response.writeHead(404).end();
      return advanceOnceArmed();
    });
    // The probe's response leads to two timers: one for its body, and the listing's next one.
    const advanceOnceArmed = async (): Promise<void> => {
      for (const armed = timers.length + 2; timers.length < armed;) await nextTurn();
      timeouts.advance(10_000);
    };
    if (probes === Infinity) {
      await assert.rejects(store.list(""), /is up, but has not finished the request in 300s/);
    } else assert.deepEqual(await store.list(""), [{ name: "a", bytes: 1 }]);
    assert.equal(requests.filter(({ line }) => line.startsWith("GET")).length, 1);
  }
});

test("a denied read is a missing object only if a listing proves it", async (t) => {
  for (const [listing, kind] of [
    [page(["p/a-longer"]), "not-found"],
    [page(["p/a"]), "denied"],
    [403, "denied"],
    [500, "unavailable"],
  ] as const) {
    const { store } = await mock(t, (request, response) => {
      if (!request.url!.includes("prefix=p%2Fa")) fail(response, 403, "AccessDenied");
      else if (typeof listing === "string") response.end(listing);
      else fail(response, listing, listing === 403 ? "AccessDenied" : "InternalError");
    });
    await assert.rejects(readObject(store, "a"), { kind });
  }
});

test("uploads that may not be listed are left alone, but a denied abort is reported", async (t) => {
  const upload = "<Key>p/a</Key><UploadId>u</UploadId><Initiated>2020-01-01T00:00:00Z</Initiated>";
  let mayList = false;
  const { store } = await mock(t, (request, response) =>
    mayList && request.method === "GET"
      ? response.end(
          `<ListMultipartUploadsResult><Upload>${upload}</Upload></ListMultipartUploadsResult>`,
        )
      : fail(response, 403, "AccessDenied"),
  );
  await store.removeAbandonedUploads("", Date.parse("2030-01-01"));
  mayList = true;
  await assert.rejects(store.removeAbandonedUploads("", Date.parse("2030-01-01")), {
    kind: "denied",
  });
});

test("Retry-After delays the retry and later operations, up to a minute", async (t) => {
  const date = "Tue, 01 Jan 2030 00:00:00 GMT";
  for (const retryAfter of ["40", "Tue, 01 Jan 2030 00:00:40 GMT", "3600"]) {
    const { store, timers, requests } = await mock(t, (request, response, count) => {
      if (count > 1) return accept(request, response, count);
      response.setHeader("date", date).setHeader("retry-after", retryAfter);
      return fail(response, 503, "SlowDown");
    });
    const put = () => store.put("a", Buffer.of(1));
    if (retryAfter === "3600") await assert.rejects(put(), /is limiting requests \(SlowDown\)/);
    await put();
    assert.equal(Math.ceil(Math.max(...timers) / 20_000) * 20, retryAfter === "3600" ? 60 : 40);
    assert.equal(requests.length, 2);
  }
});

test("a lost response to a completed upload is told from an aborted upload", async (t) => {
  const data = randomBytes(8 * MIB + 5);
  const older = Buffer.concat([data.subarray(0, -1), Buffer.of(~data.at(-1)!)]);
  for (const stored of [data, older, data.subarray(0, 8 * MIB), undefined]) {
    let completions = 0;
    const { store } = await mock(t, (request, response, count) => {
      if (request.method === "GET") {
        return stored ? response.end(stored) : fail(response, 404, "NoSuchKey");
      }
      if (request.method !== "POST") return accept(request, response, count);
      if (count === 1) return response.end("<R><UploadId>u</UploadId></R>");
      return completions++ === 0 ? request.socket.destroy() : fail(response, 404, "NoSuchUpload");
    });
    const upload = store.putStream("a", reusedChunks(data), 0);
    await (stored === data ? upload : assert.rejects(upload, /NoSuchUpload/));
  }
});

test("a completed upload succeeds even if no attempt gets a response", async (t) => {
  const data = randomBytes(8 * MIB + 5);
  const { store, requests } = await mock(t, (request, response, count) => {
    if (request.method === "GET") return response.end(data);
    if (request.method !== "POST") return accept(request, response, count);
    return count === 1 ? response.end("<R><UploadId>u</UploadId></R>") : request.socket.destroy();
  });
  await store.putStream("a", reusedChunks(data), 0);
  assert.match(requests.at(-1)!.line, /^GET /);
});

test("server-side encryption is requested when an object is created", async (t) => {
  const { open, endpoint, requests } = await mock(t, (request, response, count) =>
    request.method === "POST"
      ? response.end(
          "<CompleteMultipartUploadResult><UploadId>u</UploadId></CompleteMultipartUploadResult>",
        )
      : accept(request, response, count),
  );
  await (await open(`endpoint=${endpoint}&sse=AES256`, KEYS)).put("a", Buffer.of(1));
  const store = await open(`endpoint=${endpoint}&sse-kms-key-id=alias/k`, KEYS);
  await store.putStream("a", reusedChunks(Buffer.of(1)), 0);
  await store.putStream("a", reusedChunks(Buffer.alloc(8 * MIB + 1)), 0);
  await readObject(store, "a");
  const name = "x-amz-server-side-encryption";
  assert.deepEqual(
    requests.map(({ headers }) => [headers[name], headers[`${name}-aws-kms-key-id`]].join()),
    ["AES256,", "aws:kms,alias/k", "aws:kms,alias/k", ",", ",", ",", ","],
  );
  assert.match(requests[0]!.headers.authorization!, /SignedHeaders=\S*server-side-encryption/);
});

test("encryption errors name their remedy", async (t) => {
  const user = `User: ${"u".repeat(200)} is not authorized to perform: kms:GenerateDataKey`;
  for (const [status, code, text, message] of [
    [403, "AccessDenied", user, /KMS key is denied.*allow kms:GenerateDataKey and kms:Decrypt/],
    [400, "KMS.DisabledException", "", /cannot use the encryption key.*is enabled/],
    [403, "AccessDenied", "explicit deny", /set sse in the URL/],
  ] as const) {
    const { store } = await mock(t, (_, response) =>
      fail(response, status, code, `<Message>${text}</Message>`),
    );
    await assert.rejects(store.put("a", Buffer.of(1)), { message });
  }
});
