/** Checks the references between the manual and the source. test/tidy.test.ts checks the links between pages. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";

const root = join(import.meta.dirname, "../..");
const SERVER = "packages/server/src";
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

test("every page and section that a message or a deployment file names exists", () => {
  const texts = sources.filter((path) => /\.(ts|ya?ml|json|service)$/.test(path)).map(read);
  const references = texts.flatMap((text) => [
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

test("every path in the architecture page and the READMEs of the source exists", () => {
  const readmes = [...sources, ...listFiles("scripts/package")].filter((path) =>
    /^(packages|scripts)\/.*\/README\.md$/.test(path),
  );
  const missing = ["ARCHITECTURE.md", ...readmes].flatMap((page) => {
    // A match by suffix would accept a path whose directory has moved into another layer.
    const bases = [dirname(page), /^packages\/\w+\/src/.exec(page)?.[0] ?? SERVER, "."];
    return [...read(page).matchAll(/`([\w.][\w./-]*(?:\.ts|\/))`/g)]
      .filter(([, path = ""]) => !bases.some((base) => existsSync(join(root, base, path))))
      .map(([, path]) => `${page}: ${path}`);
  });
  assert.deepEqual(missing, []);
});

test("the architecture page links to a README for every layer of the server", () => {
  const architecture = read("ARCHITECTURE.md");
  const unlisted = readdirSync(join(root, SERVER), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== "testing")
    .map((entry) => `${SERVER}/${entry.name}/README.md`)
    .filter((readme) => !architecture.includes(`](${readme})`));
  assert.deepEqual(unlisted, []);
});

test("an index lists every page", () => {
  const listed = ["docs", "docs/reference"].flatMap((directory) =>
    [...read(`${directory}/README.md`).matchAll(/^- \[.+?\]\((.+?)\)/gm)].map(
      ([, link]) => `${directory}/${link}`,
    ),
  );
  const unlisted = pages.filter((page) => !listed.includes(page));
  assert.deepEqual(unlisted, ["docs/README.md"]);
});
