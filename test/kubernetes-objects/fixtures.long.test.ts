/** Decodes the fixtures of k8s.io/api, which set every field of every kind, from the Go module cache. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { loadDecoder } from "../../packages/ctl/src/kubernetes/decoder.ts";
import { treeToJson } from "../../packages/ctl/src/kubernetes/tree.ts";
import { runCommand } from "../harness/run-command.ts";

const download = await runCommand("go", ["mod", "download", "-json", "k8s.io/api"], {
  cwd: join(import.meta.dirname, "../../scripts/kubernetes-schema"),
  env: process.env,
  timeoutMs: 240_000,
}).catch(() => undefined);
const skip = download?.code !== 0 && "needs Go and its module proxy";

/** Requests and responses that are never stored. */
const UNSTORED =
  /^(?:admission\.|apidiscovery\.|imagepolicy\.)|\.(?:\w+Options|API\w+|DeploymentRollback|SerializedReference|Status|WatchEvent)\.pb$/;

test("every fixture decodes to its JSON form", { skip }, async (t) => {
  const decoder = await loadDecoder({ showSecrets: true, showManagedFields: true });
  const directory = join((JSON.parse(download!.stdout) as { Dir: string }).Dir, "testdata/HEAD");
  const files = readdirSync(directory).filter(
    (name) => name.endsWith(".pb") && !UNSTORED.test(name),
  );
  assert.ok(files.length > 100);
  for (const file of files) {
    await t.test(file, () => {
      const path = join(directory, file);
      const decoded = decoder.decode(Buffer.from(file), readFileSync(path));
      assert.ok(decoded?.object, decoded?.title);
      assert.deepEqual(
        JSON.parse(treeToJson(decoded.object)),
        JSON.parse(readFileSync(path.replace(/pb$/, "json"), "utf8")),
      );
    });
  }
});
