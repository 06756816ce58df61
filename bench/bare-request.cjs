// Sends one Put over mTLS with node:http2 alone, which is the least that a Node.js client can do.
// Usage: node bare-request.cjs URL CA CERT KEY
const { readFileSync } = require("node:fs");
const { connect } = require("node:http2");

const [url = "", ...files] = process.argv.slice(2);
const [ca, cert, key] = files.map((file) => readFileSync(file));
const stream = connect(url, { ca, cert, key }).request({
  ":method": "POST",
  ":path": "/etcdserverpb.KV/Put",
  "content-type": "application/grpc",
  te: "trailers",
});
stream.on("trailers", (trailers) => process.exit(Number(trailers["grpc-status"])));
stream.on("close", () => process.exit(1));
// The gRPC frame holds the key "k" and the value "v".
stream.resume().end(Buffer.from("00000000060a016b120176", "hex"));
