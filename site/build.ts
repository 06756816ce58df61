/** Builds the site into site/dist/html. It fails on a dead link or anchor. */
import { execFileSync } from "node:child_process";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "vitepress";
import { writeApiIndex } from "./api-index.ts";
import { collectPages } from "./collect-pages.ts";
import { findDeadLinks } from "./find-dead-links.ts";
import { CLIENT_ENTRY } from "./routes.ts";
import { htmlDir, pagesDir, root, siteDir } from "./settings.ts";

/** TypeDoc cannot load TypeScript 7, so it reads the compiled declarations with the site's own TypeScript. */
function generateApi(): void {
  const apiDir = join(pagesDir, "api");
  const args = ["node_modules/typedoc/bin/typedoc", "--out", apiDir];
  execFileSync(process.execPath, args, { cwd: siteDir, stdio: "inherit" });
  writeApiIndex(apiDir, readFileSync(join(root, "packages/client/src/protocol.ts"), "utf8"));
}

/** Mermaid ships a bundle for browsers, which would be slow to bundle again. */
function copyMermaid(): void {
  for (const path of [
    "LICENSE",
    "THIRD_PARTY_NOTICES",
    "dist/mermaid.esm.min.mjs",
    "dist/chunks",
  ]) {
    cpSync(join(siteDir, "node_modules/mermaid", path), join(htmlDir, "mermaid", path), {
      recursive: true,
      filter: (file) => !file.endsWith(".map"),
    });
  }
}

for (const directory of [pagesDir, htmlDir]) rmSync(directory, { recursive: true, force: true });
if (collectPages().has(CLIENT_ENTRY)) generateApi();
await build(siteDir);
copyMermaid();

const deadLinks = findDeadLinks();
if (deadLinks.length > 0) {
  console.error(deadLinks.join("\n"));
  process.exitCode = 1;
} else {
  console.log(`the site is in ${htmlDir}`);
}
