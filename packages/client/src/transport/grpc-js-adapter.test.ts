import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";

/** The modules whose private members, listeners and status texts the client relies on. */
const REVIEWED = {
  "subchannel-call": "9092bc9beacc6a6e",
  transport: "ae045d6d805b3103",
};

for (const [name, reviewed] of Object.entries(REVIEWED)) {
  test(`${name}.js of grpc-js is the one that the adapter was written for`, () => {
    const path = createRequire(import.meta.url).resolve(`@grpc/grpc-js/build/src/${name}.js`);
    const digest = createHash("sha256").update(readFileSync(path)).digest("hex").slice(0, 16);
    const advice = `compare ${path} with grpc-js-adapter.ts and to-etcd-error.ts, then record ${digest}`;
    assert.equal(digest, reviewed, advice);
  });
}
