/** The S3 store against real servers. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { after, describe, test } from "node:test";
import { createNodeEnv } from "../../packages/server/src/env/node-env.ts";
import { readObject } from "../../packages/server/src/object-store/object-store.ts";
import { openObjectStore } from "../../packages/server/src/object-store/open-store.ts";
import { parseStoreUrl } from "../../packages/server/src/object-store/store-url.ts";
import { storeConformance } from "../../packages/server/src/object-store/testing/store-conformance.ts";
import { S3_SERVER_KINDS, S3Server } from "../harness/s3-server.ts";

const MIB = 1024 * 1024;
const env = createNodeEnv({ logLevel: "error" });

for (const kind of S3_SERVER_KINDS) {
  const started = await S3Server.start(kind);
  describe(kind, { skip: started.skip }, () => {
    if (started.skip !== false) return;
    const { server } = started;
    after(() => server.kill());
    let stores = 0;
    const open = (url = server.url(`store-${stores++}`), variables = {}) =>
      openObjectStore(parseStoreUrl(url), env, { ...server.environment, ...variables });

    storeConformance(open, { manyObjects: 1_100, largeBytes: 33 * MIB });

    test("wrong credentials are denied, whatever the object's size", async (t) => {
      for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) {
        const store = await open(undefined, { [name]: "HUSH-HUSH" });
        t.after(() => store.close());
        const denied = { kind: "denied", message: /^(?!.*HUSH).*credentials/ };
        await assert.rejects(store.list(""), denied);
        await assert.rejects(readObject(store, "a"), denied);
        for (const size of [1, MIB - 1, 8 * MIB]) {
          await assert.rejects(store.put("a", Buffer.alloc(size)), denied);
        }
      }
    });

    test("a missing bucket is not an empty one", async (t) => {
      const store = await open(`s3://missing/p?endpoint=${server.endpoint}`);
      t.after(() => store.close());
      const missing = { kind: "misconfigured", message: /the bucket missing does not exist/ };
      await assert.rejects(store.list(""), missing);
      await assert.rejects(store.put("a", Buffer.of(1)), missing);
      await assert.rejects(readObject(store, "a"), missing);
    });

    test("a download survives a restart, and an outage is reported", async (t) => {
      const store = await open();
      t.after(() => store.close());
      const data = randomBytes(40 * MIB);
      await store.put("a", data);
      const chunks: Uint8Array[] = [];
      for await (const chunk of store.get("a")) {
        if (chunks.push(chunk) === 1) await server.restart();
      }
      assert.ok(data.equals(Buffer.concat(chunks)));
      await server.kill();
      await assert.rejects(store.list(""), { kind: "unavailable", message: /refused the conn/ });
      await server.restart();
      assert.deepEqual(await store.list(""), [{ name: "a", bytes: data.length }]);
    });
  });
}
