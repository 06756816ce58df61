/** Runs the script of the release workflow's npm job against a registry on loopback. The tests run in order. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { VERSION } from "@kvorum/proto/version";
import { parse } from "yaml";
import { writeFile } from "../../scripts/archive/files.ts";
import { packClient, packServer } from "../../scripts/package/tarballs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { checkInstalled } from "./installed.ts";
import { PACKAGES, Project } from "./project.ts";
import { startRegistry } from "./registry.ts";

const root = join(import.meta.dirname, "../..");
const REPOSITORY = "https://git.example/owner/kvorum";
const { jobs } = parse(readFileSync(join(root, ".github/workflows/release.yml"), "utf8")) as {
  jobs: Record<"npm" | "publish", { needs: string[]; steps: { run: string }[] }>;
};
const registry = await startRegistry();
after(registry.stop);

interface Release {
  readonly dir: string;
  readonly version: string;
}

async function packRelease(): Promise<Release> {
  const dir = makeTempDir("release");
  await Promise.all([packClient(dir, REPOSITORY), packServer(dir, REPOSITORY)]);
  return { dir, version: VERSION };
}

function packEmptyRelease(version: string): Release {
  const dir = makeTempDir("release");
  for (const name of PACKAGES) {
    writeFile(join(dir, "package/package.json"), JSON.stringify({ name, version }));
    execFileSync("npm", ["pack", "--silent", "./package"], { cwd: dir });
  }
  return { dir, version };
}

async function publish({ dir, version }: Release, code: number, env = {}): Promise<string> {
  writeFileSync(
    join(dir, "SHA256SUMS"),
    execFileSync("sh", ["-c", "sha256sum *.tgz"], { cwd: dir }),
  );
  const home = makeTempDir("runner");
  const result = await runCommand(
    "bash",
    ["--norc", "-eo", "pipefail", "-c", jobs.npm.steps.at(-1)!.run],
    {
      cwd: dir,
      timeoutMs: 180_000,
      env: {
        PATH: process.env["PATH"],
        HOME: home,
        RUNNER_TEMP: home,
        GITHUB_REF_NAME: `v${version}`,
        NPM_REGISTRY: registry.url,
        NPM_TOKEN: registry.token,
        PROVENANCE: "false",
        // Not even a defect in the script may reach another registry.
        npm_config_registry: registry.url,
        npm_config_globalconfig: join(home, "none"),
        ...env,
      },
    },
  );
  assert.equal(result.code, code, result.stdout + result.stderr);
  return result.stdout;
}

test("npm gets a release only after its tests", () => {
  assert.deepEqual([jobs.npm.needs, jobs.publish.needs], [["publish"], ["ci", "tests", "build"]]);
});

test("without configuration the job warns, and with a wrong one it fails", async () => {
  const release = packEmptyRelease("0.0.1");
  assert.match(
    await publish(release, 0, { NPM_REGISTRY: "", NPM_TOKEN: "" }),
    /^::warning::Nothing/,
  );
  assert.match(await publish(release, 1, { NPM_REGISTRY: "" }), /^::error::Nothing/);
  assert.match(await publish(release, 1, { NPM_REGISTRY: "localhost" }), /not a URL/);
  assert.match(await publish(release, 1, { NPM_TOKEN: "" }), /check the secret NPM_TOKEN/);
  for (const name of PACKAGES) assert.equal(await registry.readTags(name), undefined);
});

test("another run completes an interrupted one, also after a rebuild", async () => {
  const first = await publish(await packRelease(), 1, { NPM_TOKEN: registry.scopeToken });
  assert.match(first, /^\+ @kvorum\/client@.*\n::error::Cannot publish kvorum:/);
  const rebuilt = await packRelease();
  assert.match(await publish(rebuilt, 0), /already published\.\n\+ kvorum@/);
  assert.match(await publish(rebuilt, 0), /^(.* already published\.\n){2}$/);
  assert.match(await publish(packEmptyRelease(VERSION), 1), /with other contents/);
});

test("neither a prerelease nor a patch of an older release becomes latest", async () => {
  for (const version of ["99.0.0-rc.1", "0.1.9"]) await publish(packEmptyRelease(version), 0);
  for (const name of PACKAGES) {
    assert.deepEqual(await registry.readTags(name), {
      latest: VERSION,
      next: "99.0.0-rc.1",
      "release-0.1": "0.1.9",
    });
  }
});

test("the published packages install and run, and link to their repository", async () => {
  // This registry lacks the dependencies, so npm asks it only for the two packages.
  const project = await Project.create(
    [],
    [
      `--@kvorum:registry=${registry.url}`,
      "@kvorum/client",
      "--allow-remote=all",
      `${registry.url}/kvorum/-/kvorum-${VERSION}.tgz`,
    ],
  );
  await checkInstalled(join(project.dir, "node_modules/.bin"), project.dir);
  assert.equal(
    (await project.node("-p", 'typeof require("@kvorum/client").createClient')).stdout,
    "function\n",
  );
  for (const name of PACKAGES) {
    const read = (file: string): string =>
      readFileSync(join(project.dir, "node_modules", name, file), "utf8");
    const { repository } = JSON.parse(read("package.json")) as { repository: { url: string } };
    assert.equal(repository.url, `git+${REPOSITORY}.git`);
    assert.match(read("LICENSE"), /Apache License/);
    assert.match(read(`${name === "kvorum" ? "dist/" : ""}THIRD-PARTY-NOTICES.txt`), /grpc-js/);
    const links = [...read("README.md").matchAll(/\]\(([^)#]+)/g)].map(
      ([, link]) => new URL(link!).href,
    );
    const own = links.filter((link) => link.startsWith(REPOSITORY));
    assert.notEqual(own.length, 0);
    for (const link of own)
      assert.ok(existsSync(join(root, link.split(`/v${VERSION}/`)[1]!)), link);
  }
});
