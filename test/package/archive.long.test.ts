/** Builds the archives and the system packages, and runs them without installing them. */
import assert from "node:assert/strict";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { listFiles } from "../../scripts/archive/files.ts";
import { ARCHITECTURES, readRuntime } from "../../scripts/archive/runtime.ts";
import { packSystemPackage } from "../../scripts/archive/system-package.ts";
import { buildTree, packArchive, SBOM_FILE } from "../../scripts/archive/tree.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import {
  buildArchive,
  buildPackage,
  fetchRuntime,
  getTree,
  HOST_ARCH,
  packageSkipReason,
} from "./artifacts.ts";
import { checkArchive, checkPackage } from "./standalone.ts";

const options = { timeout: 600_000 };

async function buildAgain() {
  const runtime = readRuntime(await fetchRuntime(HOST_ARCH));
  const umask = process.umask(0o077);
  return buildTree(runtime, makeTempDir("again")).finally(() => process.umask(umask));
}

describe("the files of a release", { skip: process.platform !== "linux" && "needs Linux" }, () => {
  let again: ReturnType<typeof buildAgain> | undefined;

  for (const arch of ARCHITECTURES) {
    test(`the ${arch} archive is complete, and the same in another build`, options, async () => {
      const archive = await buildArchive(arch);
      if (!(await checkArchive(archive, await getTree(arch)))) return;
      const second = await packArchive(await (again ??= buildAgain()), makeTempDir("archive"));
      assert.ok(readFileSync(archive).equals(readFileSync(second)));
    });
  }

  for (const format of ["deb", "rpm"] as const) {
    const skip = packageSkipReason(format);
    test(`the .${format} has the same files, in every build`, { ...options, skip }, async () => {
      const file = await buildPackage(format);
      await checkPackage(file, format, await getTree());
      const tree = await (again ??= buildAgain());
      const second = await packSystemPackage(tree, format, makeTempDir("package"));
      assert.ok(readFileSync(file).equals(readFileSync(second)));
    });
  }

  test("the SBOM and the notices name the same shipped packages", options, async () => {
    const { directory } = await getTree();
    const read = (file: string): string => readFileSync(join(directory, file), "utf8");
    const { components } = JSON.parse(read(SBOM_FILE)) as {
      components: { name: string; version: string; purl: string }[];
    };
    const notices = read("THIRD-PARTY-NOTICES.txt");
    for (const { name, version } of components.filter(({ purl }) => purl.startsWith("pkg:npm"))) {
      assert.ok(notices.includes(`\n${name} ${version} (`), name);
    }
    const installed = listFiles(directory).flatMap(
      (file) => /^lib\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1] ?? [],
    );
    const names = new Set(components.map(({ name }) => name));
    for (const name of [...installed, "node", "leveldb", "rocksdb", "@grpc/grpc-js"]) {
      assert.ok(names.has(name), name);
    }
    assert.ok(!names.has("typescript"));
    assert.match(notices, /^Node\.js is licensed for use as follows/m);
  });

  test("a copied launcher says what is wrong", options, async () => {
    const copy = join(makeTempDir("copy"), "kvorum");
    copyFileSync(join((await getTree()).directory, "bin/kvorum"), copy);
    const { code, stderr } = await runCommand(copy, ["--version"]);
    assert.equal(code, 1);
    assert.match(stderr, /^[^\n]* link to its programs instead of copying them\n$/);
  });
});
