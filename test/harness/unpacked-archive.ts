/** Builds the release archive and unpacks it, so that suites run the programs and the runtime that ship. */
import { chmodSync, mkdirSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { runTool } from "../../scripts/archive/run-tool.ts";
import { buildArchive } from "../package/artifacts.ts";
import { makeProgramsDir } from "./bundled-programs.ts";

export interface UnpackedArchive {
  /** The .tar.gz. */
  readonly file: string;
  readonly node: string;
  /** Makes a suite start the archive's programs, and find its runtime through a shebang line. */
  readonly env: { readonly KVORUM_TEST_PROGRAMS: string; readonly PATH: string };
}

/** The files are removed when this process exits. */
export async function unpackArchive(): Promise<UnpackedArchive> {
  const file = await buildArchive();
  const dir = makeProgramsDir();
  // Some tests run the programs as another user.
  chmodSync(dir, 0o755);
  await runTool("tar", ["-xzf", file, "-C", dir, "--strip-components=1"]);
  // Suites put flags between the runtime and the script, so they run what the shell launchers in bin/ run.
  const programs = join(dir, "lib/bin");
  const node = join(programs, "node");
  // Only the runtime goes on PATH, because some tests need a host on which Kvorum is not installed.
  const path = join(dir, "path");
  mkdirSync(path);
  symlinkSync(node, join(path, "node"));
  const PATH = `${path}${delimiter}${process.env["PATH"]}`;
  return { file, node, env: { KVORUM_TEST_PROGRAMS: programs, PATH } };
}
