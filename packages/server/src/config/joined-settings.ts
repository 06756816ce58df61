/** Settings that a member saves in its data directory when it joins, so that a restart needs no flags. */
import { toUtf8 } from "@kvorum/proto/text";
import { quote } from "@kvorum/proto/go";
import { isId, isString, isStrings, tryParseJson } from "../base/lib/json.ts";
import { ValueError } from "../base/lib/value-error.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import { FLAGS } from "./flags/flags.ts";

/** The contents of `JOINED_FILE`. IDs are hexadecimal. */
export interface JoinedSettings {
  /** The invitation that the member used, or empty if it needed none. */
  readonly invitation: string;
  readonly memberId: string;
  readonly clusterId: string;
  readonly flags: Readonly<Record<string, string>>;
  /** Flags whose value is a file in the same directory, named after the flag. */
  readonly files: readonly string[];
  /** The flags that not every release knows. Unknown ones are skipped, so that a member can be rolled back. */
  readonly newerFlags?: Readonly<Record<string, string>>;
  /** The unedited sample values that the configuration file had at the join. Each is ignored until it is edited. */
  readonly sampleValues?: Readonly<Record<string, string>>;
  /** The value of `--join-file` that the member joined with. */
  readonly joinFile?: string;
}

/** The `memberId` of settings that `--auto-join` has saved, which it does before the member is admitted. */
export const NO_MEMBER_ID = "0";

/** Stands in for the invitation in the saved settings, so that no join token or URL matches this member. */
export const INIT_INVITATION = "init";

/** Relative to the data directory. */
export const JOINED_DIR = "joined";
export const JOINED_FILE = "settings.json";

/** The name under which members save `--ca-key-file`, and send its contents to a joining member. */
export const CA_KEY_FLAG = "authority-key-file";

/** Returns the file name for a flag in `JoinedSettings.files`. */
export function savedFileName(flag: string): string {
  return `${flag}.pem`;
}

/** Reads a file in the data directory. Returns undefined if it does not exist. */
export type ReadSavedFile = (path: string) => Uint8Array | undefined;

/** Returns undefined if the member did not join with `--join`. Throws `ValueError` if the file is corrupt. */
export function readJoined(dataDir: string, readSaved: ReadSavedFile): JoinedSettings | undefined {
  const path = joinedFilePath(dataDir);
  const bytes = readSaved(path);
  if (bytes === undefined) return undefined;
  const stored = tryParseJson(toUtf8(bytes).toString());
  if (!isJoinedSettings(stored)) throw corruptFileError(path);
  return stored;
}

/** Applies the saved flags that are not already set. Throws `ValueError` if the file is corrupt. */
export function applySavedFlags(flags: FlagSet, joined: JoinedSettings, dataDir: string): void {
  const directory = `${dataDir}/${JOINED_DIR}`;
  const files = joined.files.map((name) => [name, `${directory}/${savedFileName(name)}`] as const);
  const newer = Object.entries(joined.newerFlags ?? {}).filter(([name]) => FLAGS.has(name));
  const saved = [...Object.entries(joined.flags), ...newer, ...files];
  const caKeyFile = saved.find(([name]) => name === CA_KEY_FLAG)?.[1];
  for (const [name, value] of saved.filter(([name]) => name !== CA_KEY_FLAG)) {
    if (!FLAGS.has(name)) {
      throw corruptFileError(joinedFilePath(dataDir), ` (unknown flag ${quote(name)})`);
    }
    if (flags.isSet(name)) continue;
    try {
      flags.set(name, value);
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      throw corruptFileError(joinedFilePath(dataDir), ` (${name}: ${error.message})`);
    }
  }
  if (caKeyFile && !flags.getRaw("ca-key-file")) flags.set("ca-key-file", caKeyFile);
}

export function joinedFilePath(dataDir: string): string {
  return `${dataDir}/${JOINED_DIR}/${JOINED_FILE}`;
}

function corruptFileError(path: string, detail = ""): ValueError {
  return new ValueError(
    `${path} is corrupt${detail}: remove it and pass the member's flags explicitly`,
  );
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;

function isJoinedSettings(value: unknown): value is JoinedSettings {
  if (!isObject(value)) return false;
  const {
    invitation,
    memberId,
    clusterId,
    flags,
    files,
    newerFlags = {},
    sampleValues = {},
  } = value;
  const hasFlags = [flags, newerFlags, sampleValues].every(
    (map) => isObject(map) && Object.values(map).every(isString),
  );
  return isString(invitation) && isId(memberId) && isId(clusterId) && hasFlags && isStrings(files);
}

/** The flags in which `kvorum init` saves a member's addresses. */
export const URL_FLAGS = [
  "listen-client-urls",
  "advertise-client-urls",
  "listen-peer-urls",
  "initial-advertise-peer-urls",
] as const;
