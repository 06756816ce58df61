/** Runs the tests in fixtures/ under Jest and Vitest. */
import assert from "node:assert/strict";
import { transformSync } from "esbuild";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { type Project, readFixture } from "./project.ts";

export const TEST_RUNNERS = ["jest@30.5.2", "vitest@5.1.2"];
export const JEST = [
  "node_modules/jest/bin/jest.js",
  "--testTimeout=60000",
  "--cacheDirectory=node_modules/.cache",
];
export const VITEST = ["node_modules/vitest/vitest.mjs", "run", "--testTimeout=60000"];

const VARIANTS = [
  ["jest-cjs", "cjs", "const mocks = jest;"],
  ["jest-esm", "esm", "const mocks = import.meta.jest;"],
  ["vitest", "esm", "const mocks = vi;"],
] as const;

/** Writes the tests into a directory for each variant. */
export function writeTests(project: Project, engines: readonly string[]): void {
  const certificates = new ClusterCertificates(project.dir);
  const flags = Object.fromEntries(
    Object.entries(certificates.memberFlags(certificates.root)).filter(
      ([name]) => !name.startsWith("peer-"),
    ),
  );
  project.write({ "settings.json": JSON.stringify({ engines, flags }) });
  for (const [directory, format, banner] of VARIANTS) {
    for (const name of ["member-tests", "fake-timer-tests"]) {
      const { code } = transformSync(readFixture(name), { format, banner, target: "node20" });
      project.write({ [`${directory}/${name}.test.${format === "esm" ? "mjs" : "js"}`]: code });
    }
  }
}

export async function checkJest(project: Project, ...args: readonly string[]): Promise<void> {
  const { stdout, stderr } = await project.node(...args);
  assert.match(stderr, /^Test Suites: 2 passed, 2 total$/m);
  assert.doesNotMatch(stdout + stderr, /open handle|did not exit|failed to exit|torn down/);
}

export async function checkVitest(project: Project, ...args: readonly string[]): Promise<void> {
  const { stdout, stderr } = await project.node(...VITEST, "--globals", "--dir=vitest", ...args);
  assert.match(stdout, /Test Files {2}2 passed \(2\)/);
  assert.equal(stderr, "");
}
