/**
 * Releases the current commit: `pnpm release [--dry-run] [--runtimes DIRECTORY] [--image REPOSITORY]`. It builds the
 * npm packages, the chart, and each architecture's archive, .deb, .rpm and SBOM. It verifies them, and only then writes
 * them to `release/`, with checksums and notes. Unless it is a dry run, it records the release for the upgrade and
 * interface tests. It neither tags nor publishes.
 *
 * "--runtimes" has a release of Node.js in each of x64/ and arm64/, and "--image" is the chart's default image. With
 * "--dry-run", either may be omitted. "--repository" is the URL that the npm packages link to, which provenance requires.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { makeTempDir } from "../../test/harness/cleanup.ts";
import {
  checkInstalled,
  checkLibrary,
  checkRocksdb,
  INSTALLERS,
} from "../../test/package/installed.ts";
import { checkArchive, checkPackage } from "../../test/package/standalone.ts";
import type { Runtime } from "../archive/runtime.ts";
import { packSystemPackage } from "../archive/system-package.ts";
import { buildTree, packArchive, SBOM_FILE } from "../archive/tree.ts";
import { packClient, packServer } from "../package/tarballs.ts";
import { type Candidate, readCandidate, RELEASES_FILE } from "./candidate.ts";
import { packChart } from "./chart.ts";
import { type Options, readOptions } from "./options.ts";

const root = join(import.meta.dirname, "../..");
const target = join(root, "release");

async function verify(server: string, client: string): Promise<void> {
  const prefix = makeTempDir("installed");
  await checkInstalled(await INSTALLERS["npm -g"](server, prefix), prefix);
  const project = makeTempDir("project");
  await checkLibrary(await INSTALLERS.npm(server, project), client);
  await checkRocksdb(project);
}

/** Resolves to the verified files of one architecture. */
async function packStandalone(runtime: Runtime): Promise<string[]> {
  console.log(`packing linux-${runtime.arch} with Node.js ${runtime.version}`);
  const work = makeTempDir("standalone");
  const tree = await buildTree(runtime, work);
  const [archive, deb, rpm] = await Promise.all([
    packArchive(tree, work),
    packSystemPackage(tree, "deb", work),
    packSystemPackage(tree, "rpm", work),
  ]);
  const hasRun = await checkArchive(archive, tree);
  await checkPackage(deb, "deb", tree);
  await checkPackage(rpm, "rpm", tree);
  if (!hasRun) console.log(`checked the files, but this host cannot run linux-${runtime.arch}`);
  const sbom = `${tree.directory}.cdx.json`;
  copyFileSync(join(tree.directory, SBOM_FILE), sbom);
  return [archive, deb, rpm, sbom];
}

function writeFiles(files: readonly string[], notes: string): void {
  mkdirSync(target);
  const sums = files.map((file) => {
    copyFileSync(file, join(target, basename(file)));
    return `${createHash("sha256").update(readFileSync(file)).digest("hex")}  ${basename(file)}\n`;
  });
  writeFileSync(join(target, "SHA256SUMS"), sums.join(""));
  writeFileSync(join(target, "NOTES.txt"), `${notes}\n`);
  process.stdout.write(`wrote ${target}:\n${sums.join("")}`);
}

function record({ version, commit, earlier }: Candidate): void {
  const rows = [...earlier, { version, commit }].map(
    (release) => `  { "version": "${release.version}", "commit": "${release.commit}" }`,
  );
  writeFileSync(join(root, RELEASES_FILE), `[\n${rows.join(",\n")}\n]\n`);
  console.log(`To publish, run:
  git tag v${version} ${commit}
  git add test && git commit -m "release: record ${version}"
  git push origin HEAD v${version}`);
}

async function release({ isDryRun, runtimes, image, repository, skipped }: Options): Promise<void> {
  rmSync(target, { recursive: true, force: true });
  const candidate = readCandidate(root, isDryRun);
  console.log(`packing ${candidate.version} from ${candidate.commit}`);
  const files = image === undefined ? [] : [await packChart(root, candidate.version, image)];
  execFileSync("npm", ["run", "build"], { cwd: root, stdio: "inherit" });
  const server = await packServer(makeTempDir("tarball"), repository);
  const client = await packClient(makeTempDir("tarball"), repository);
  console.log("installing and running the packages");
  await verify(server, client);
  for (const runtime of runtimes) files.push(...(await packStandalone(runtime)));
  writeFiles([server, client, ...files], candidate.notes);
  for (const line of skipped) console.log(`skipped: ${line}`);
  if (!isDryRun) record(candidate);
}

try {
  await release(readOptions(process.argv.slice(2)));
} catch (error) {
  // Files left by a failed run could be mistaken for a release.
  rmSync(target, { recursive: true, force: true });
  console.error(`not released: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
