/**
 * Releases the current commit: `pnpm release [--dry-run]`. It packs the server and the client, verifies them by
 * installing and running them, and only then writes them to `release/`, with checksums and notes. Unless it is a dry
 * run, it records the release for the upgrade and interface tests. It neither tags nor publishes.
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
  packClient,
  packTarball,
} from "../../test/package/installed.ts";
import { type Candidate, readCandidate, RELEASES_FILE } from "./candidate.ts";

const root = join(import.meta.dirname, "../..");
const target = join(root, "release");

function interfaces(...args: string[]): void {
  const program = ["--conditions=source", "--import", "tsx", "test/interfaces/main.ts"];
  execFileSync(process.execPath, [...program, ...args], { cwd: root, stdio: "inherit" });
}

async function verify(server: string, client: string): Promise<void> {
  const prefix = makeTempDir("installed");
  await checkInstalled(await INSTALLERS["npm -g"](server, prefix), prefix);
  const project = makeTempDir("project");
  await checkLibrary(await INSTALLERS.npm(server, project), client);
  await checkRocksdb(project);
}

function writeFiles(tarballs: readonly string[], notes: string): void {
  mkdirSync(target);
  const sums = tarballs.map((file) => {
    copyFileSync(file, join(target, basename(file)));
    return `${createHash("sha256").update(readFileSync(file)).digest("hex")}  ${basename(file)}\n`;
  });
  writeFileSync(join(target, "SHA256SUMS"), sums.join(""));
  writeFileSync(join(target, "NOTES.txt"), `${notes}\n`);
  process.stdout.write(`wrote ${target}:\n${sums.join("")}`);
}

function record({ version, commit, earlier }: Candidate): void {
  interfaces("record", version);
  const rows = [...earlier, { version, commit }].map(
    (release) => `  { "version": "${release.version}", "commit": "${release.commit}" }`,
  );
  writeFileSync(join(root, RELEASES_FILE), `[\n${rows.join(",\n")}\n]\n`);
  console.log(`To publish, run:
  git tag v${version} ${commit}
  git add test && git commit -m "release: record ${version}"
  git push origin HEAD v${version}`);
}

async function release(isDryRun: boolean): Promise<void> {
  rmSync(target, { recursive: true, force: true });
  const candidate = readCandidate(root, isDryRun);
  interfaces();
  console.log(`packing ${candidate.version} from ${candidate.commit}`);
  const [server, client] = [await packTarball(), await packClient()];
  console.log("installing and running the packages");
  await verify(server, client);
  writeFiles([server, client], candidate.notes);
  if (!isDryRun) record(candidate);
}

try {
  const args = process.argv.slice(2);
  const unknown = args.find((arg) => arg !== "--dry-run");
  if (unknown !== undefined) {
    throw new Error(`unknown argument "${unknown}"; see "pnpm release --help"`);
  }
  await release(args.length > 0);
} catch (error) {
  // Files left by a failed run could be mistaken for a release.
  rmSync(target, { recursive: true, force: true });
  console.error(`not released: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
