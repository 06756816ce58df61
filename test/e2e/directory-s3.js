// A minimal S3 server on [::1]:9000 with one bucket and no multipart uploads. It keeps the objects in the directory that
// its argument names, so that each network namespace can run its own server on the same bucket.
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

const directory = process.argv[2];
const pathOf = (key) => join(directory, encodeURIComponent(key));

function list(query) {
  if (query.has("uploads")) return "<ListMultipartUploadsResult></ListMultipartUploadsResult>";
  const prefix = query.get("prefix") ?? "";
  const keys = readdirSync(directory).map(decodeURIComponent);
  const entries = keys
    .filter((key) => key.startsWith(prefix))
    .map((key) => {
      const slash = query.has("delimiter") ? key.indexOf("/", prefix.length) : -1;
      if (slash >= 0)
        return `<CommonPrefixes><Prefix>${key.slice(0, slash + 1)}</Prefix></CommonPrefixes>`;
      const size = statSync(pathOf(key), { throwIfNoEntry: false })?.size ?? 0;
      return `<Contents><Key>${key}</Key><Size>${size}</Size></Contents>`;
    });
  return `<ListBucketResult>${entries.join("")}</ListBucketResult>`;
}

function respond({ method, url }, body) {
  const { pathname, searchParams } = new URL(url, "http://[::1]");
  const key = decodeURIComponent(pathname.split("/").slice(2).join("/"));
  if (key === "") return [200, list(searchParams)];
  if (method === "PUT") {
    const temporary = pathOf(`.${process.pid}`);
    writeFileSync(temporary, body);
    renameSync(temporary, pathOf(key));
    return [200, ""];
  }
  if (!existsSync(pathOf(key))) return [404, "<Error><Code>NoSuchKey</Code></Error>"];
  if (method !== "DELETE") return [200, readFileSync(pathOf(key))];
  rmSync(pathOf(key));
  return [204, ""];
}

createServer((request, response) => {
  const send = (body) => {
    const [status, content] = respond(request, body);
    const headers = { etag: '"1"', "content-length": Buffer.byteLength(content) };
    response.writeHead(status, headers).end(content);
  };
  buffer(request).then(send, () => response.destroy());
}).listen(9000, "::1");
