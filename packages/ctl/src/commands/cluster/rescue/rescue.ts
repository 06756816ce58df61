/** `cluster rescue`: goes on with the newest data after most members are lost. */
import { existsSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Command } from "../../../command.ts";
import { CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { quote } from "../../../go/quote.ts";
import { badArguments } from "../../shared/arguments.ts";

const ENDPOINT = /^(?:https?|unixs?):\/\/.|^[^/]+:\d+$/;

const isDirectory = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

/** The directories as absolute paths; undefined if the arguments are endpoints. */
function directoriesOf(args: readonly string[]): readonly string[] | undefined {
  const directories = args.filter(isDirectory);
  const others = args.filter((argument) => !directories.includes(argument));
  const unknown = others.find((argument) => !ENDPOINT.test(argument));
  if (unknown !== undefined) {
    throw badArguments(
      `${quote(unknown)} is neither a readable directory nor an endpoint (host:port)`,
    );
  }
  if (others.length === 0) return directories.map((directory) => resolve(directory));
  if (directories.length === 0) return undefined;
  throw badArguments(
    "name data directories or endpoints, not both: stop the members that run, and name their directories",
  );
}

/** The member could not read files that another user creates in its directory. */
function refuseOtherUser(directory: string): void {
  const own = process.getuid?.();
  const ownerOf = (path: string): number | undefined =>
    statSync(join(directory, path), { throwIfNoEntry: false })?.uid;
  const uid = ownerOf("member") ?? own;
  if (own === undefined || own === 0 || own === uid) return;
  // A member may use another user's directory through its group. STORE belongs to the user who last ran it.
  if (existsSync(join(directory, "member/STORE")) && ownerOf("member/STORE") === own) return;
  throw new CtlError(
    ExitCode.error,
    `${directory} belongs to user ${uid}: run this as that user, or as root`,
  );
}

export const clusterRescue: Command = async (context) => {
  const { args, flags } = context;
  if (args.length === 0) {
    throw badArguments(
      "cluster rescue needs the data directories, or the endpoints, of all members that are left",
    );
  }
  const directories = directoriesOf(args);
  const walDir = flags.string("wal-dir");
  if (walDir !== "" && directories?.length !== 1) {
    throw badArguments("--wal-dir goes with a single data directory");
  }
  if (directories === undefined) return (await import("./endpoints.ts")).rescueHosts(context, args);
  for (const directory of directories) refuseOtherUser(directory);
  const places = { directories, walDir: walDir && resolve(walDir) };
  return (await import("./data-dirs.ts")).rescueDirectories(context, places);
};
