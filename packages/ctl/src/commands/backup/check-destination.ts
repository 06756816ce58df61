/** Checks the destination of a restore without modifying it, for a dry run and before a long download. */
import { access, constants, readdir } from "node:fs/promises";
import { dirname, relative, resolve, sep } from "node:path";
import { quote } from "@kvorum/proto/go";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { followLinks, tryStat } from "../../io/file-identity.ts";
import { withOsError } from "../../io/os-error.ts";
import { badArguments } from "../shared/arguments.ts";
import type { DataDirTarget } from "../shared/restore/restore-options.ts";

/** A new ext4 volume has `lost+found`, and an interrupted restore leaves the others. */
const IGNORED_ENTRY = /^(?:lost\+found|restore\.tmp|restore\.lock)$/;

function checkWritable(directory: string): Promise<void> {
  return withOsError("write to", directory, () => access(`${directory}${sep}.`, constants.W_OK));
}

export async function checkOutputFile(path: string): Promise<void> {
  const stats = await tryStat(path);
  if (stats?.isDirectory() === true || path.endsWith(sep)) {
    throw badArguments(`--output: ${path} is a directory; name a file, or use --data-dir`);
  }
  if (path === "-" || stats?.isFile() === false) return;
  await checkWritable(dirname(await withOsError("open", path, () => followLinks(path))));
}

/** `other`, the restore's other directory, may be nested inside this one. */
async function checkDirectory(flag: string, directory: string, other: string): Promise<void> {
  let existing = resolve(directory);
  while ((await tryStat(existing)) === undefined && dirname(existing) !== existing) {
    existing = dirname(existing);
  }
  await checkWritable(existing);
  if (existing !== resolve(directory)) return;
  const [nested] = relative(directory, other).split(sep);
  const names = await withOsError("read", directory, () => readdir(directory));
  if (names.every((name) => name === nested || IGNORED_ENTRY.test(name))) return;
  const text = `${flag} ${quote(directory)} is not empty; move its contents away, or choose another directory`;
  throw new CtlError(ExitCode.error, text);
}

export async function checkDataDir(target: DataDirTarget): Promise<void> {
  const { name, initialCluster, dataDir, walDir } = target;
  if (!initialCluster.split(",").some((member) => member.trim().startsWith(`${name}=`))) {
    throw badArguments(
      `--initial-cluster has no member named ${quote(name)}; add it, or change --name`,
    );
  }
  await checkDirectory("data-dir", dataDir, walDir || dataDir);
  if (walDir !== "") await checkDirectory("wal-dir", walDir, dataDir);
}
