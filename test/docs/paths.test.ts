/** Checks the references between the manual and the source. test/tidy.test.ts checks the links between pages. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

function listFiles(directory: string): string[] {
  return readdirSync(join(root, directory), { recursive: true, encoding: "utf8" }).map(
    (name) => `${directory}/${name}`,
  );
}

const sources = [
  ...readdirSync(join(root, "packages")).map((name) => `packages/${name}/src`),
  "deploy",
].flatMap(listFiles);
const pages = listFiles("docs").filter((path) => path.endsWith(".md"));

/** Messages and deployment files of earlier releases send their readers here. */
const RELEASED = `docs/monitoring.md docs/secure-cluster.md docs/tls.md docs/recovery.md#data-corruption
  "Split brain" in docs/recovery.md`;

test("every page and section that a message or a deployment file names exists", () => {
  const texts = sources.filter((path) => /\.(tsx?|ya?ml|json|service)$/.test(path)).map(read);
  const references = [RELEASED, ...texts].flatMap((text) => [
    ...text.matchAll(/(?:"([\w ]+)" in )?(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g),
  ]);
  const dead = references.filter(([, title, page = "", anchor]) => {
    const heading = title ?? anchor?.replaceAll("-", "[ -]");
    if (!existsSync(join(root, page))) return true;
    return heading !== undefined && !new RegExp(`^#+ ${heading}$`, "im").test(read(page));
  });
  assert.deepEqual(
    dead.map(([reference]) => reference),
    [],
  );
});

test("every source file that the manual names exists", () => {
  const files = [...sources, ...listFiles("scripts"), ...listFiles("test")];
  const missing = pages.flatMap((page) =>
    [...read(page).matchAll(/`([\w./-]+\.ts)[` ]/g)]
      .filter(([, name]) => !files.some((file) => `/${file}`.endsWith(`/${name}`)))
      .map(([, name]) => `${page}: ${name}`),
  );
  assert.deepEqual(missing, []);
});

test("the index links to every page of the manual", () => {
  const index = read("docs/README.md");
  const unlisted = pages
    .map((page) => page.slice("docs/".length))
    .filter((page) => !/^(reference\/|README)/.test(page) && !index.includes(`](${page})`));
  assert.deepEqual(unlisted, []);
});
