import assert from "node:assert/strict";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { ContextCredentials } from "./context-credentials.ts";
import { getContext, readContexts } from "./context-file.ts";

const NEW_PAIR = { cert: "new cert\n", key: "new key\n" };

/** Creates two contexts that share their files. */
function setUp(t: TestContext, keyName = "key.pem") {
  const directory = mkdtempSync(join(tmpdir(), "kvorum-credentials-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const paths = { cert: join(directory, "cert.pem"), key: join(directory, keyName) };
  writeFileSync(paths.key, "old key\n", { mode: 0o600 });
  writeFileSync(paths.cert, "old cert\n");
  const file = join(directory, "contexts.json");
  writeFileSync(
    file,
    JSON.stringify({ contexts: { prod: paths, view: { ...paths, "read-only": true } } }),
  );
  const read = (name: string, flag: string): string =>
    readFileSync(String(getContext(readContexts(file), name).flags.get(flag)), "utf8");
  return {
    directory,
    paths,
    open: () => new ContextCredentials(file, getContext(readContexts(file), "prod")),
    pairOf: (name: string) => ({ cert: read(name, "cert"), key: read(name, "key") }),
  };
}

test("a key pair is replaced in place, and keeps its mode", async (t) => {
  const { directory, paths, open, pairOf } = setUp(t);
  const { mode } = statSync(paths.key);
  await open().replaceKeyPair(NEW_PAIR);
  assert.deepEqual(pairOf("prod"), NEW_PAIR);
  assert.deepEqual(readdirSync(directory).toSorted(), ["cert.pem", "contexts.json", "key.pem"]);
  assert.equal(statSync(paths.key).mode, mode);
});

test("contexts keep a matching pair if a replacement stops between the two files", async (t) => {
  const { directory, paths, open, pairOf } = setUp(t);
  rmSync(paths.cert);
  mkdirSync(paths.cert);
  await assert.rejects(open().replaceKeyPair(NEW_PAIR));
  assert.deepEqual([pairOf("prod"), pairOf("view")], [NEW_PAIR, NEW_PAIR]);

  rmSync(paths.cert, { recursive: true });
  await open().resume();
  assert.deepEqual([pairOf("prod"), pairOf("view")], [NEW_PAIR, NEW_PAIR]);
  assert.deepEqual(readdirSync(directory).toSorted(), ["cert.pem", "contexts.json", "key.pem"]);
});

test("a file that holds both the certificate and the key gets both", async (t) => {
  const { open, pairOf } = setUp(t, "cert.pem");
  await open().replaceKeyPair(NEW_PAIR);
  assert.equal(pairOf("prod").key, "new cert\nnew key\n");
});
