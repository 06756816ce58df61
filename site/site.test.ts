/** The site's tests. test/docs/site.long.test.ts installs their dependencies and runs them. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { test, type TestContext } from "node:test";
import { chromium, type Locator, type Page } from "playwright-core";
import { makeTempDir } from "../test/harness/cleanup.ts";
import { runCommand, type RunResult } from "../test/harness/run-command.ts";
import { parseTranscript } from "./.vitepress/transcript.ts";
import { writeApiIndex } from "./api-index.ts";
import { serve } from "./serve.ts";
import { siteDir } from "./settings.ts";

/** GitHub Pages serves a project below its name. */
const BASE = "/kvorum/";
const output = join(siteDir, "dist/test");
const PHONE = { width: 390, height: 844 };
const DESKTOP = { width: 1280, height: 800 };
const SEARCHES = {
  restore: "guides/restore",
  "replace a member": "guides/members",
  "certificate expired": "guides/certificates",
};
const BROWSER_FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** A page with each kind of command that the manual may have. */
const CODE_BLOCKS = `# Manual

~~~console
m1$ kvorumctl put a 1
OK
m1$ kvorumctl get a \\
  > a.txt
m1$ cat <<'EOF' >notes
$ not a prompt

{{ braces }} <b>
EOF
written
m2$ kvorumctl txn <<<EOF    # no <<END here
FAILURE
~~~

~~~text
$ kvorumctl doctor
All is well.
~~~

~~~sh
kvorumctl get a \\
  > a.txt
~~~

~~~text
output of the block above
~~~
`;
const COPIED = [
  "kvorumctl put a 1\nkvorumctl get a \\\n  > a.txt\ncat <<'EOF' >notes\n$ not a prompt\n\n{{ braces }} <b>\nEOF",
  "kvorumctl txn <<<EOF    # no <<END here",
  "kvorumctl doctor",
  "kvorumctl get a \\\n  > a.txt",
];

const executablePath = ["chromium", "chromium-browser", "google-chrome"]
  .flatMap((name) => (process.env["PATH"] ?? "").split(delimiter).map((dir) => join(dir, name)))
  .find((file) => existsSync(file));
const skip = executablePath === undefined && "needs chromium on PATH";

function node(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<RunResult> {
  return runCommand(process.execPath, args, {
    cwd: siteDir,
    env: { ...process.env, ...env },
    timeoutMs: 600_000,
  });
}

const build = (env: NodeJS.ProcessEnv): Promise<RunResult> => node(["build.ts"], env);

function listPages(): string[] {
  return readdirSync(join(output, "pages"), { recursive: true, encoding: "utf8" }).filter((name) =>
    name.endsWith(".md"),
  );
}

const readPage = (route: string): string => readFileSync(join(output, "pages", route), "utf8");

/** Serves a built site until the test ends, and returns a page with a phone's screen. */
async function browse(t: TestContext, outputDir: string): Promise<{ page: Page; baseURL: string }> {
  const server = await serve(join(outputDir, "html"), BASE);
  t.after(() => server.close());
  const browser = await chromium.launch({ executablePath: executablePath!, args: BROWSER_FLAGS });
  t.after(() => browser.close());
  const baseURL = server.resolvedUrls!.local[0]!;
  const permissions = ["clipboard-read", "clipboard-write"];
  return { page: await browser.newPage({ baseURL, viewport: PHONE, permissions }), baseURL };
}

/** Presses each Copy button of the page, and returns what the clipboard then holds. */
async function copyAll(page: Page): Promise<string[]> {
  const copied: string[] = [];
  for (const button of await page.locator("button.copy:visible").all()) {
    await button.click();
    copied.push(await page.evaluate(() => navigator.clipboard.readText()));
  }
  return copied;
}

const styleOf = (locator: Locator, property: string): Promise<string> =>
  locator
    .first()
    .evaluate((element, name) => getComputedStyle(element).getPropertyValue(name), property);

/** Returns the start of the text of each element that scrolls sideways, or reaches beyond the screen. */
const findCutOff = (locator: Locator): Promise<string[]> =>
  locator.evaluateAll((all) =>
    all
      .filter(
        (element) =>
          element.scrollWidth > element.clientWidth + 1 ||
          element.getBoundingClientRect().right > window.innerWidth,
      )
      .map((element) => element.textContent.slice(0, 80)),
  );

async function open(page: Page, route: string): Promise<void> {
  await page.goto(route.replace(/\.md$/, ".html"));
  await page.waitForFunction(() => "__vue_app__" in document.querySelector("#app")!);
}

async function search(page: Page, query: string): Promise<string[]> {
  await open(page, "index.md");
  await page.getByRole("button", { name: "Search" }).click();
  const input = page.locator("#localsearch-input");
  const results = page.locator("a.result");
  await input.fill(query);
  await results.first().waitFor();
  const links = await results.evaluateAll((all) => all.map((link) => link.getAttribute("href")!));
  // The next search would otherwise start with these results.
  await input.clear();
  await results.first().waitFor({ state: "detached" });
  return links;
}

test("the site's code passes the type check", async () => {
  const { code, stdout } = await node(["../node_modules/typescript/bin/tsc", "-p", "."]);
  assert.equal(code, 0, stdout);
});

test("the site's code passes the lint", async () => {
  const args = ["--config=oxlint.json", "--type-aware", "--deny-warnings"];
  const { code, stdout } = await node(["../node_modules/oxlint/bin/oxlint", ...args]);
  assert.equal(code, 0, stdout);
});

test("the lockfile names no registry", () => {
  assert.doesNotMatch(readFileSync(join(siteDir, "package-lock.json"), "utf8"), /"resolved"/);
});

test("the build fails on a dead link or anchor, and accepts GitHub's anchors", async () => {
  const source = makeTempDir("site");
  const live = ["a.md", "a.md#1-use---flag_name-in-080", "a.md#twice-1", "#manual"];
  const dead = ["gone.md", "a.md#gone", "#gone", "../gone.ts"];
  const links = [...live, ...dead].map((link) => `[link](${link})`);
  mkdirSync(join(source, "docs"));
  writeFileSync(join(source, "docs/README.md"), `# Manual\n\n${links.join("\n")}`);
  writeFileSync(
    join(source, "docs/a.md"),
    "# 1. Use `--flag_name` in 0.8.0\n## Twice\n## Twice\n`{{ .Values }}`",
  );
  const { code, stderr } = await build({
    SITE_SOURCE: source,
    SITE_OUTPUT: join(siteDir, "dist/dead-links"),
    SITE_BASE: "/",
  });
  assert.deepEqual(
    stderr.match(/(?<=dead link ).*/g),
    ["/gone.html", "/a.html#gone", "#gone", "/source/gone.ts.html"],
    stderr,
  );
  assert.equal(code, 1);
});

test("a here-document that does not end is an error", () => {
  assert.throws(() => parseTranscript("$ cat <<EOF\ntext\n"), /does not end/);
});

test("an export that is in no group appears in the API index", () => {
  const apiDir = makeTempDir("api");
  mkdirSync(join(apiDir, "classes"));
  for (const name of ["Mutex", "Novelty", "HashRequest"]) {
    writeFileSync(
      join(apiDir, `classes/${name}.md`),
      `[API](../index.md) / ${name}\n\n# ${name}\n\nDoes a [job](a.md). More.\n`,
    );
  }
  writeApiIndex(apiDir, "export {\n  HashRequest,\n};");
  assert.equal(
    readFileSync(join(apiDir, "index.md"), "utf8").split("## Other exports\n\n")[1],
    "- [Novelty](classes/Novelty.md): Does a job.\n",
  );
});

test("code blocks in a browser", { skip }, async (t) => {
  const source = makeTempDir("site");
  const outputDir = join(siteDir, "dist/code-blocks");
  mkdirSync(join(source, "docs"));
  writeFileSync(join(source, "docs/README.md"), CODE_BLOCKS);
  const { code, stderr } = await build({
    SITE_SOURCE: source,
    SITE_OUTPUT: outputDir,
    SITE_BASE: BASE,
  });
  assert.equal(code, 0, stderr);
  const { page } = await browse(t, outputDir);
  await open(page, "index.md");

  await t.test("Copy yields only commands, and those of one host", async () => {
    assert.deepEqual(await copyAll(page), COPIED);
  });

  await t.test("a session shows its prompts and its output", async () => {
    const blocks = await page.locator(".transcript").first().locator("code").allTextContents();
    assert.equal(blocks.join("\n"), /console\n(.*?)\n~~~/s.exec(CODE_BLOCKS)![1]);
  });

  for (const colorScheme of ["light", "dark"] as const) {
    await t.test(`output looks different from commands in the ${colorScheme} scheme`, async () => {
      await page.emulateMedia({ colorScheme });
      await open(page, "index.md");
      const command = page.locator(".command .line > span");
      for (const text of ["written", "output of the block above"]) {
        for (const property of ["color", "font-weight"]) {
          const shown = await styleOf(page.getByText(text), property);
          assert.notEqual(shown, await styleOf(command, property), `${property} of "${text}"`);
        }
      }
    });
  }
});

test("the manual builds", async () => {
  const { code, stdout, stderr } = await build({ SITE_OUTPUT: output, SITE_BASE: BASE });
  assert.equal(code, 0, stdout + stderr);
});

test("in a browser", { skip }, async (t) => {
  const { page, baseURL } = await browse(t, output);
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(`${page.url()}: ${error.message}`));
  page.on("console", (message) => {
    if (message.type() === "error") problems.push(`${message.location().url}: ${message.text()}`);
  });
  await page.route(
    (url) => !url.href.startsWith(baseURL),
    (route) => {
      problems.push(`${page.url()} requests ${route.request().url()}`);
      return route.abort();
    },
  );

  for (const [query, guide] of Object.entries(SEARCHES)) {
    await t.test(`"${query}" finds ${guide} among the first three results`, async () => {
      const links = await search(page, query);
      assert.ok(
        links.slice(0, 3).some((link) => link.startsWith(`${BASE}${guide}.html`)),
        links.join("\n"),
      );
    });
  }

  for (const query of ["consistency", "lock"]) {
    await t.test(`"${query}" finds the concepts first`, async () => {
      const links = await search(page, query);
      assert.ok(links[0]!.startsWith(`${BASE}getting-started/concepts.html`), links.join("\n"));
    });
  }

  await t.test(
    "the search finds the client's API, but no page that only points to a guide",
    async () => {
      assert.match((await search(page, "LeaderLatch")).join(), /api\/classes\/LeaderLatch/);
      assert.doesNotMatch((await search(page, "split brain")).join(), /\/recovery\.html/);
    },
  );

  await t.test("the header shows the version", async () => {
    const manifest = readFileSync(join(siteDir, "../package.json"), "utf8");
    const { version } = JSON.parse(manifest) as { version: string };
    await open(page, "index.md");
    assert.equal(await page.locator(".VPNavBarTitle").innerText(), `Kvorum ${version}`);
  });

  await t.test("Copy yields the commands of a guide", async () => {
    await open(page, "guides/backup.md");
    const copied = (await copyAll(page)).join("\n");
    assert.match(copied, /^kvorumctl snapshot save backup\.db$/m);
    assert.doesNotMatch(copied, /^(\w*\$ |Snapshot saved)/m);
  });

  await t.test(
    "the API index is short, grouped by task, and leads to every export",
    async (subtest) => {
      await page.setViewportSize(DESKTOP);
      subtest.after(() => page.setViewportSize(PHONE));
      const linked = new Set<string>();
      for (const route of ["api/protocol.md", "api/index.md"]) {
        await open(page, route);
        const links = await page
          .locator(".vp-doc a")
          .evaluateAll((all: HTMLAnchorElement[]) => all.map(({ pathname }) => pathname));
        for (const link of links) linked.add(link.slice(BASE.length).replace(/\.html$/, ".md"));
      }
      assert.deepEqual(
        listPages().filter((route) => route.startsWith("api/") && !linked.has(route)),
        [],
      );
      assert.match(
        await page.locator("#take-a-lock-or-elect-a-leader + ul").innerText(),
        /^Mutex: .*\bmutex\b/,
      );
      const height = await page.evaluate(() => document.documentElement.scrollHeight);
      assert.ok(height < 8 * DESKTOP.height, `${height} pixels`);
    },
  );

  await t.test("every table of the manual fits a phone", async () => {
    const routes = listPages().filter(
      (route) => !/^(api|source)\//.test(route) && /^ *\| ?:?--/m.test(readPage(route)),
    );
    assert.ok(routes.length > 0);
    const cutOff: string[] = [];
    for (const route of [...routes, "api/interfaces/ClientOptions.md"]) {
      await open(page, route);
      for (const text of await findCutOff(page.locator(".vp-doc table")))
        cutOff.push(`${route}: ${text}`);
    }
    assert.deepEqual(cutOff, []);
  });

  await t.test(
    "a wide table labels its cells on a phone, and has columns on a desktop",
    async (subtest) => {
      await open(page, "guides/restore.md");
      const table = page.locator("table.wide").first();
      const heading = table.locator("th").last();
      const cell = table.locator("td").last();
      const label = (): Promise<string> =>
        cell.evaluate((element) => getComputedStyle(element, "::before").content);
      assert.equal(await label(), `"${await heading.textContent()}: "`);
      await page.setViewportSize(DESKTOP);
      subtest.after(() => page.setViewportSize(PHONE));
      assert.equal(await label(), "none");
      assert.equal((await cell.boundingBox())!.x, (await heading.boundingBox())!.x);
    },
  );

  await t.test("a diagram that is small on a phone can be enlarged", async () => {
    await open(page, "ARCHITECTURE.md");
    const diagram = page.locator(".diagram").last();
    await diagram.getByRole("button", { name: "Enlarge" }).click();
    assert.ok((await diagram.locator("svg").boundingBox())!.width > PHONE.width);
    await diagram.getByRole("button", { name: "Fit to the page" }).click();
    assert.deepEqual(await findCutOff(diagram.locator(".viewport")), []);
  });

  await t.test("every diagram renders, and fits a phone", async () => {
    let total = 0;
    for (const route of listPages()) {
      const count = readPage(route).match(/^ *```mermaid/gm)?.length;
      if (count === undefined) continue;
      await open(page, route);
      await assert.doesNotReject(
        page
          .locator(".diagram .viewport svg")
          .nth(count - 1)
          .waitFor(),
        route,
      );
      assert.equal(
        await page.evaluate(() => document.documentElement.scrollWidth),
        PHONE.width,
        route,
      );
      assert.deepEqual(await findCutOff(page.locator(".diagram .viewport")), [], route);
      total += count;
    }
    assert.ok(total > 0);
  });

  await t.test("no request leaves the site, and no script fails", async () => {
    await open(page, "overview.md");
    assert.deepEqual(problems, []);
    // The browser has opened only some of the pages.
    for (const route of listPages()) {
      const html = readFileSync(join(output, "html", route.replace(/\.md$/, ".html")), "utf8");
      assert.equal(
        /<(?!a )\w+[^<>]* (?:src|href)="(?:https?:)?\/\/[^"]*/.exec(html)?.[0],
        undefined,
        route,
      );
    }
  });
});
