import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { writeFile } from "../../scripts/archive/files.ts";
import { readCandidate, RELEASES_FILE } from "../../scripts/release/candidate.ts";
import { readOptions } from "../../scripts/release/options.ts";
import { makeTempDir } from "../harness/cleanup.ts";

const EARLIER = [{ version: "1.0.0", commit: "0123456789" }];

function createCheckout(version: string, changelog: string): string {
  const dir = makeTempDir("release");
  mkdirSync(dirname(join(dir, RELEASES_FILE)), { recursive: true });
  writeFileSync(join(dir, RELEASES_FILE), JSON.stringify(EARLIER));
  writeFileSync(join(dir, "package.json"), JSON.stringify({ version }));
  writeFileSync(join(dir, "CHANGELOG.md"), `# Changelog\n\n${changelog}\n## 1.0.0\n\nFirst.\n`);
  const env = { PATH: process.env["PATH"] };
  const author = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
  for (const args of [["init"], ["add", "."], ["commit", "-m", "test"]]) {
    execFileSync("git", [...author, ...args], { cwd: dir, env, stdio: "pipe" });
  }
  return dir;
}

test("the notes of a release are its section of the changelog", () => {
  const dir = createCheckout("1.1.1", "## 1.1.10\n\nOther.\n\n## 1.1.1\n\n### Security\n\n- A.\n");
  const { commit, ...candidate } = readCandidate(dir, false);
  assert.match(commit, /^[0-9a-f]{40}$/);
  assert.deepEqual(candidate, {
    version: "1.1.1",
    notes: "### Security\n\n- A.",
    earlier: EARLIER,
  });
});

test("a modified or untracked file prevents a release and a dry run", () => {
  for (const file of ["CHANGELOG.md", "new.ts"]) {
    const dir = createCheckout("1.1.0", "## 1.1.0\n\nSecond.\n");
    writeFileSync(join(dir, file), "changed");
    const message = `${file} is not committed; commit or stash all changes`;
    for (const isDryRun of [false, true]) {
      assert.throws(() => readCandidate(dir, isDryRun), { message });
    }
  }
});

test("a missing or empty changelog section prevents a release and a dry run", () => {
  for (const changelog of ["", "## 1.1.1\n", "## 1.1.10\n\nOther.\n"]) {
    const dir = createCheckout("1.1.1", changelog);
    for (const isDryRun of [false, true]) {
      assert.throws(() => readCandidate(dir, isDryRun), /has no notes for 1\.1\.1/);
    }
  }
});

test("a version that is marked as unreleased or was released allows only a dry run", () => {
  for (const [version, changelog, error] of [
    ["1.1.0", "## 1.1.0 (unreleased)\n\nSecond.\n", /marks 1\.1\.0 as unreleased/],
    ["1.0.0", "", /1\.0\.0 was released from 0123456/],
  ] as const) {
    const dir = createCheckout(version, changelog);
    assert.throws(() => readCandidate(dir, false), error);
    assert.equal(readCandidate(dir, true).version, version);
  }
});

test("a version with a suffix is rejected, because members compare only its numbers", () => {
  const dir = createCheckout("1.1.0-rc.1", "## 1.1.0-rc.1\n\nSecond.\n");
  assert.throws(() => readCandidate(dir, false), /use MAJOR\.MINOR\.PATCH/);
});

test("only a dry run may lack the runtimes or the image, and it says what it skips", () => {
  assert.throws(() => readOptions([]), /need --runtimes .*; the chart needs --image/);
  assert.equal(readOptions(["--dry-run"]).skipped.length, 2);
  const { skipped } = readOptions(["--dry-run", "--image", "localhost:5000/team/kvorum"]);
  assert.match(skipped.join("\n"), /^the archives, .*fetch-node\.sh fills$/);
  assert.throws(() => readOptions(["--dry-run", "--image", "team/kvorum:1"]), /without a tag/);
});

test("the repository is the URL of its page", () => {
  const read = (url: string) => readOptions(["--dry-run", "--repository", url]).repository;
  assert.equal(read("https://git.example/team/kvorum.git"), "https://git.example/team/kvorum");
  assert.throws(() => read("team/kvorum"), /use https:/);
});

test("the runtimes must be one release, each for its architecture", () => {
  const dir = makeTempDir("runtimes");
  const read = () => readOptions(["--dry-run", "--runtimes", dir]).runtimes;
  const write = (arch: string, machine: number, patch: number, major = 26): void => {
    const parts = Object.entries({ MAJOR: major, MINOR: 1, PATCH: patch });
    const defines = parts.map(([part, n]) => `#define NODE_${part}_VERSION ${n}\n`);
    writeFile(join(dir, arch, "include/node/node_version.h"), defines.join(""));
    writeFile(join(dir, arch, "LICENSE"), "");
    writeFile(
      join(dir, arch, "bin/node"),
      Buffer.from([...Buffer.from("\x7fELF".padEnd(18)), machine, 0]),
    );
  };
  write("x64", 62, 0);
  assert.throws(read, /arm64.bin.node does not exist; unpack a Node\.js release for linux-arm64/);
  write("arm64", 62, 0);
  assert.throws(read, /arm64.bin.node is for another platform/);
  write("arm64", 183, 1);
  assert.throws(read, /has Node\.js 26\.1\.0 and 26\.1\.1/);
  write("arm64", 183, 0, 24);
  assert.throws(read, /has Node\.js 24\.1\.0; use Node\.js 26 or later/);
  write("arm64", 183, 0);
  assert.deepEqual(
    read().map(({ arch }) => arch),
    ["x64", "arm64"],
  );
});
