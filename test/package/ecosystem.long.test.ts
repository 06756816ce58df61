/** Uses both tarballs with other modes of Jest and Vitest, other bundlers, and the oldest supported TypeScript. */
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { readExamples } from "../harness/code-examples.ts";
import { createSecureCluster, type SecureCluster } from "../harness/secure-cluster.ts";
import { checkApplication } from "./application.ts";
import { checkRocksdb } from "./installed.ts";
import { PACKAGES, Project, readFixture, TSC } from "./project.ts";
import { checkJest, checkVitest, JEST, TEST_RUNNERS, writeTests } from "./test-runners.ts";

const project = await Project.create(PACKAGES, [
  ...TEST_RUNNERS,
  "@rollup/plugin-commonjs@29.1.2",
  "@rollup/plugin-node-resolve@16.1.0",
  "@rollup/plugin-terser@1.1.0",
  // The types of Node.js 26 need a newer TypeScript than the oldest that the package supports.
  "@types/node@22.20.8",
  "jest-environment-jsdom@30.5.2",
  "rollup@4.71.1",
  "ts-jest@29.4.16",
  "typescript@5.2.2",
  "webpack@5.114.5",
]);
await checkRocksdb(project.dir);
writeTests(project, ["leveldb", "rocksdb"]);

for (const flags of [
  ["--detectOpenHandles"],
  ["--maxWorkers=2", "--no-cache"],
  ["--env=jsdom"],
  ['--config={"fakeTimers":{"enableGlobally":true},"resetModules":true}'],
]) {
  test(`Jest ${flags.join(" ")}`, () => checkJest(project, ...JEST, "jest-cjs", ...flags));
}

test("Jest with ES modules", () =>
  checkJest(project, "--experimental-vm-modules", ...JEST, "jest-esm"));

async function checkDocumentedTest(target: Project): Promise<void> {
  const { code } = readExamples("docs/reference/embedding.md").find(({ isRun }) => !isRun)!;
  target.write({ "typed/a.test.ts": code, "typed/b.test.ts": code });
  await checkJest(target, ...JEST, "--preset=ts-jest", "typed/");
}

test("ts-jest runs the documented test", () => checkDocumentedTest(project));

test("Jest 29, which lacks Symbol.asyncDispose, runs the documented test", async () => {
  const tools = ["jest@29.7.0", "ts-jest@29.4.16", "typescript@5.2.2"];
  await checkDocumentedTest(await Project.create(["kvorum"], tools));
});

for (const pool of ["forks", "threads", "vmForks", "vmThreads"]) {
  test(`Vitest with ${pool}`, () => checkVitest(project, `--pool=${pool}`));
}

const TYPED = `
  import { type Client, createClient } from "@kvorum/client";
  import { startCluster } from "kvorum";
  export * from "kvorum/client";
  export async function use(work: (client: Client) => Promise<void>) {
    await using members = await startCluster([{}]);
    await using client = createClient({ endpoints: members.map(({ endpoint }) => endpoint) });
    // @ts-expect-error A key is not a number.
    await client.kv.get(1);
    await work(client);
  }
`;
const MIXED = `
  import type { Client } from "@kvorum/client";
  import { use } from "./types.cjs";
  void use(async (client: Client) => client.close());
`;

for (const [module, resolution, ...files] of [
  ["commonjs", "node10", "types.ts"],
  ["node16", "node16", "types.mts", "mixed.mts"],
  ["nodenext", "nodenext", "types.mts", "mixed.mts"],
  ["esnext", "bundler", "types.ts"],
] as const) {
  test(`the types resolve with ${resolution}`, async () => {
    project.write({
      "types.ts": TYPED,
      "types.cts": TYPED,
      "types.mts": TYPED,
      "mixed.mts": MIXED,
    });
    const options = `--strict --noEmit --target es2020 --types node --module ${module} --moduleResolution ${resolution}`;
    const args = [...options.split(" "), ...files];
    await project.node("node_modules/typescript/bin/tsc", ...args);
    // TypeScript 7 has dropped node10.
    if (resolution !== "node10") await project.node(TSC, ...args);
  });
}

const WEBPACK = `
  const [path, filename] = process.argv.slice(1);
  const isModule = filename.endsWith(".mjs");
  const output = { path, filename, module: isModule };
  const experiments = { outputModule: isModule };
  require("webpack")({ mode: "production", target: "node26", entry: "./app.mjs", output, experiments }, (error, stats) => {
    if (error || stats.hasErrors() || stats.hasWarnings()) throw error ?? new Error(stats.toString());
  });
`;

describe("the client in a minified bundle", () => {
  let secure: SecureCluster;
  before(async () => {
    project.write({ "app.mjs": readFixture("application") });
    secure = await createSecureCluster({ size: 1 });
    await secure.cluster.startAll();
  });
  after(() => secure.cluster.dispose());

  for (const [format, file] of [
    ["es", "app.mjs"],
    ["cjs", "app.cjs"],
  ] as const) {
    test(`webpack, ${format}`, async () => {
      const empty = new Project();
      await project.node("-e", WEBPACK, empty.dir, file);
      await checkApplication(empty, [process.execPath, file], secure);
    });

    test(`Rollup, ${format}`, async () => {
      const empty = new Project();
      const options = ["-p", "node-resolve,commonjs,terser", "-f", format, "--failAfterWarnings"];
      await project.node(
        "node_modules/.bin/rollup",
        "app.mjs",
        ...options,
        "-o",
        join(empty.dir, file),
      );
      await checkApplication(empty, [process.execPath, file], secure);
    });
  }
});
