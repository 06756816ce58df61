/**
 * Creates and removes the scripts `etcd`, `etcdctl` and `etcdutl`. They are not symbolic links, because installers such
 * as kubespray copy the file, and a copied launcher would not find the rest of its package.
 */
import * as fs from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { quote } from "@kvorum/proto/go";
import { shellQuote } from "@kvorum/proto/text";
import type { Command } from "../../command.ts";
import { badArguments, badFeature, commandError, ioError } from "../../ctl-error.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import type { Io } from "../../io/io.ts";
import { formatOsError } from "../../io/os-error.ts";
import { checkFormat, resultListing } from "../shared/result-listing.ts";

/** The launcher of each name, relative to the package's `bin`. */
const LAUNCHERS = { etcd: "kvorum", etcdctl: "drop-in/etcdctl.js", etcdutl: "drop-in/etcdutl.js" };
const NAMES = Object.keys(LAUNCHERS);
const HEADER = "#!/bin/sh\n# Created by kvorumctl drop-in install.\n";
/** Node.js loses the name of the script, and resets the signals that its parent ignored. */
const PASS_NAME = 'export KVORUM_STARTED_AS="$0"\n';
const PASS_IGNORED_SIGNALS = `[ -r /proc/self/status ] && while read -r kvorum_field kvorum_value; do
  [ "$kvorum_field" = SigIgn: ] && export KVORUM_IGNORED_SIGNALS="$kvorum_value" && break
done </proc/self/status
`;
const SCRIPT_BYTES_MAX = 16 * 1024;

function attempt<T>(operation: string, path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw ioError(formatOsError(operation, error, path));
  }
}

function readDirectoryArgument([directory = ""]: readonly string[]): string {
  if (process.platform === "win32") {
    throw badFeature("drop-in needs a POSIX shell, which Windows lacks");
  }
  if (directory === "") throw badArguments("the directory argument is empty");
  if (!attempt("stat", directory, () => fs.statSync(directory)).isDirectory()) {
    throw badArguments(`${directory} is not a directory; name one, such as /usr/local/bin`);
  }
  return resolve(directory);
}

/** A symbolic link is foreign even if it dangles, because a package manager may own it. */
function classify(path: string): "missing" | "ours" | "foreign" {
  const stats = attempt("stat", path, () => fs.lstatSync(path, { throwIfNoEntry: false }));
  if (stats === undefined) return "missing";
  if (!stats.isFile() || stats.size > SCRIPT_BYTES_MAX) return "foreign";
  const text = attempt("open", path, () => fs.readFileSync(path, "utf8"));
  return text.startsWith(HEADER) ? "ours" : "foreign";
}

function findLaunchers(): string {
  const directory = dirname(fs.realpathSync(process.argv[1] ?? "."));
  const bin = [directory, dirname(directory)].find((each) =>
    fs.existsSync(join(each, LAUNCHERS.etcdctl)),
  );
  if (bin !== undefined) return bin;
  throw commandError("cannot find Kvorum's package; run its own bin/kvorumctl");
}

/** An installation with its own runtime has a launcher for each name, whose path a package upgrade keeps. */
function formatCommand(bin: string, name: string, launcher: string): string {
  const standalone = join(bin, "../../libexec", name);
  const hasRuntime = fs.existsSync(join(bin, "node")) && fs.existsSync(standalone);
  if (hasRuntime) return `exec ${shellQuote(standalone)}`;
  return `${PASS_IGNORED_SIGNALS}exec node ${shellQuote(join(bin, launcher))}`;
}

/** Writes all scripts before it renames any, so that a full disk leaves the directory unchanged. */
function writeScripts(directory: string, bin: string): void {
  const scripts = Object.entries(LAUNCHERS).map(([name, launcher]) => ({
    path: join(directory, name),
    mode: 0o755,
    isShared: true,
    text: `${HEADER}${PASS_NAME}${formatCommand(bin, name, launcher)} "$@"\n`,
  }));
  attempt("write", scripts[0]!.path, () => AtomicFile.writeSync(...scripts));
}

function realPath(path: string): string | undefined {
  return fs.existsSync(path) ? fs.realpathSync(path) : undefined;
}

function warnOfOtherPrograms(io: Io, directory: string): void {
  const searched = (io.env["PATH"] ?? "").split(delimiter).filter((each) => each !== "");
  for (const name of NAMES) {
    const ours = realPath(join(directory, name));
    const found = searched.flatMap((each) => realPath(join(each, name)) ?? []);
    const other = found.find((path) => path !== ours);
    if (other === undefined) continue;
    const effect = found[0] === ours ? "is now shadowed by" : "takes precedence on the PATH over";
    io.err(`Warning: ${other} ${effect} ${join(directory, name)}\n`);
  }
}

export const install: Command = async (context) => {
  await checkFormat(context);
  const directory = readDirectoryArgument(context.args);
  const paths = NAMES.map((name) => join(directory, name));
  const foreign = paths.filter((path) => classify(path) === "foreign");
  if (foreign.length > 0) {
    throw commandError(
      `refusing to overwrite ${foreign.join(", ")}, which this command did not create; ` +
        "uninstall that first, or choose another directory",
    );
  }
  writeScripts(directory, findLaunchers());
  warnOfOtherPrograms(context.io, directory);
  return resultListing(
    paths.map((path) => `Installed ${path}`),
    { installed: paths },
  );
};

export const remove: Command = async (context) => {
  await checkFormat(context);
  const directory = readDirectoryArgument(context.args);
  const paths = NAMES.map((name) => join(directory, name));
  const removed = paths.filter((path) => classify(path) === "ours");
  for (const path of removed) attempt("remove", path, () => fs.unlinkSync(path));
  const lines = removed.map((path) => `Removed ${path}`);
  const nothing = `${quote(directory)} has no scripts that drop-in install created`;
  return resultListing(lines.length > 0 ? lines : [nothing], { removed });
};
