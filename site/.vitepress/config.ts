import { readFileSync } from "node:fs";
import { join } from "node:path";
import { defineConfig } from "vitepress";
import { base, htmlDir, outputDir, pagesDir, siteDir } from "../settings.ts";
import { markdown } from "./markdown.ts";
import { search } from "./search.ts";
import { readSidebar } from "./sidebar.ts";

const { version } = JSON.parse(readFileSync(join(siteDir, "../package.json"), "utf8")) as {
  version: string;
};

export default defineConfig({
  title: "Kvorum",
  description:
    "A strongly consistent, distributed key-value store that speaks the etcd v3 protocol",
  base,
  srcDir: pagesDir,
  outDir: htmlDir,
  cacheDir: join(outputDir, "cache"),
  metaChunk: true,
  // An empty icon stops browsers from requesting /favicon.ico, which is outside the base path.
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown,
  // The search index is one large chunk, which loads only when the search opens.
  vite: { build: { chunkSizeWarningLimit: 3000 } },
  themeConfig: {
    siteTitle: `Kvorum <span class="version">${version}</span>`,
    sidebar: readSidebar(),
    outline: [2, 3],
    search: { provider: "local", options: search },
  },
});
