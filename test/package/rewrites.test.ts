/** The build's plugins fail when the sources no longer have the form that they rewrite. */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { build, type Plugin } from "esbuild";
import { deferLibraryWork } from "../../scripts/package/defer-library-work.ts";
import { lazyCodecs } from "../../scripts/package/lazy-codecs.ts";
import { lazyImports } from "../../scripts/package/lazy-imports.ts";
import { narrowIndexes } from "../../scripts/package/narrow-indexes.ts";
import { requireMatches } from "../../scripts/package/require-matches.ts";
import { makeTempDir } from "../harness/cleanup.ts";

function bundle(plugin: Plugin, name: string, source = "export {};"): Promise<unknown> {
  const path = join(makeTempDir("rewrites"), name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, source);
  const plugins = [requireMatches(plugin)];
  return build({ entryPoints: [path], plugins, write: false, logLevel: "silent" });
}

test("a rewrite fails the build if its file has moved", async () => {
  for (const plugin of [deferLibraryWork, lazyCodecs, lazyImports, narrowIndexes]) {
    await assert.rejects(bundle(plugin, "moved.ts"), new RegExp(`${plugin.name} matched nothing`));
  }
});

test("a rewrite fails the build if its file has changed", async () => {
  const oneOfTwo = 'import { Watcher } from "./watcher.ts";';
  await assert.rejects(
    bundle(lazyImports, "client/src/rpc/keyspace-client.ts", oneOfTwo),
    /imports nothing from .txn-builder/,
  );
  const message = "export const A: MessageType<A> = define();";
  await assert.rejects(bundle(lazyCodecs, "proto/src/gen/a.ts", message), /a\.ts lacks/);
});
