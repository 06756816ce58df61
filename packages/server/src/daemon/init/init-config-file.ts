/** Reads the operator's configuration file for `kvorum init`, or provides the text of a new one. */
import { isAbsolute, resolve } from "node:path";
import { applyConfigFile } from "../../config/config-file.ts";
import { flagValuesEqual } from "../../config/flags/flag-kinds.ts";
import { FlagSet } from "../../config/flags/flag-set.ts";
import { FLAGS } from "../../config/flags/flags.ts";
import { URL_FLAGS } from "../../config/joined-settings.ts";
import { findSampleValues } from "../../features/join/config/join-settings.ts";
import { decodeFile } from "../../config/text-file.ts";
import { DEFAULT_RETENTION, formatSetting } from "../../config/sample-file.ts";
import { yaml } from "../embed/yaml-library.ts";
import { readFile, tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { isSecureUrl } from "../../base/lib/member-url.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { type InitOptions, MEMBER_FLAGS } from "./init-options.ts";

export interface InitConfig {
  /** False if init has to create the file. */
  readonly exists: boolean;
  readonly dataDir: string;
  /** The settings of the file, plus the member flags on init's command line. */
  readonly flags: FlagSet;
  /** The keys that still have the values of the sample file. They are ignored, as in a join. */
  readonly sampleValues: Readonly<Record<string, string>>;
}

/** Keys that init saves in the data directory. In the file, even a default value would override them. */
const SAVED_KEYS = /^(?:(?:peer-)?(?:cert|key|trusted-ca)-file|initial-cluster(?:-state|-token)?)$/;
/** As "existing", it keeps a host that has lost its data directory from starting an empty cluster without auth. */
const STATE_KEY = "initial-cluster-state";
/** Keys that select another cluster or other certificates, unless they have their default value. */
const CONFLICTING_KEYS =
  /^(?:join|join-file|force-new-cluster|discovery-(?:srv|endpoints))$|auto-tls$|-allowed-|(?:ca-key|client-cert|client-key)-file$/;

/** Rejects with `ValueError` if the file is invalid or contradicts the command line. */
export async function readInitConfig(fs: FileSystem, options: InitOptions): Promise<InitConfig> {
  const { configFile: path, memberFlags, defaultDataDir } = options;
  const flags = new FlagSet(FLAGS);
  const stat = await tryStat(fs, path);
  if (stat?.kind === "directory") throw new ValueError(`--config-file ${path} is a directory`);
  const exists = stat !== undefined;
  if (exists) {
    applyConfigFile(flags, { path, text: decodeFile(path, await readFile(fs, path)) }, yaml);
    if (!isAbsolute(flags.get("data-dir", "string"))) {
      throw new ValueError(
        `${path} must set data-dir to an absolute path, such as ${defaultDataDir}`,
      );
    }
    flags.set("data-dir", resolve(flags.get("data-dir", "string")));
  }
  const sample = Object.entries(findSampleValues(flags)).filter(
    ([name]) => MEMBER_FLAGS.includes(name) || SAVED_KEYS.test(name),
  );
  for (const [name] of sample) flags.unset(name);
  for (const [name, given] of memberFlags) {
    const value = name === "data-dir" ? resolve(given) : given;
    const inFile = flags.getRaw(name);
    if (inFile !== undefined && !isSameValue(name, inFile, value)) {
      throw new ValueError(
        `${path} sets ${name} to ${inFile}, not ${value}: ` +
          `edit the file, omit --${name}, or choose another --config-file`,
      );
    }
    flags.set(name, value);
  }
  const dataDir = flags.getRaw("data-dir") ?? defaultDataDir;
  return { exists, dataDir, flags, sampleValues: Object.fromEntries(sample) };
}

/** Compares two values of a daemon flag, which may be spelled differently. */
export function isSameValue(name: string, a: string, b: string): boolean {
  const parse = (text: string) => {
    const flags = new FlagSet(FLAGS);
    flags.set(name, text);
    return flags.get(name, FLAGS.get(name)!.kind);
  };
  return flagValuesEqual(parse(a), parse(b));
}

/** Throws `ValueError` if a setting would override or weaken what init sets up. */
export function checkCompatible({ flags }: InitConfig, options: InitOptions): void {
  const plaintext = [...URL_FLAGS, "listen-client-http-urls"].filter(
    (name) =>
      flags.isSet(name) && (flags.isDefault(name) || !flags.get(name, "urls").every(isSecureUrl)),
  );
  const given = plaintext.find((name) => options.memberFlags.has(name));
  if (given !== undefined) throw new ValueError(`--${given} must use https`);
  const isBootstrapGuard = (name: string): boolean => name === STATE_KEY && !flags.isDefault(name);
  const conflicts = [...flags.setNames].filter(
    (name) =>
      plaintext.includes(name) ||
      (SAVED_KEYS.test(name) && !isBootstrapGuard(name)) ||
      (name.endsWith("client-cert-auth") && flags.isDefault(name)) ||
      (CONFLICTING_KEYS.test(name) && !flags.isDefault(name)),
  );
  if (conflicts.length === 0) return;
  throw new ValueError(
    `${options.configFile} conflicts with the TLS and cluster settings of init: ` +
      `remove ${conflicts.join(", ")} from it, or choose another --config-file`,
  );
}

/** The file names neither the member nor its URLs, so it also works if this host later joins as a new member. */
export function formatConfigFile(dataDir: string, auditLog?: string): string {
  return (
    "# Written by `kvorum init`. The member's name, URLs and certificates are saved in its data directory.\n" +
    "# Keys in this file override them; see `kvorum --help` for all keys.\n" +
    formatSetting(FLAGS.get("data-dir")!, dataDir) +
    formatSetting(FLAGS.get(STATE_KEY)!, "existing") +
    formatSetting(FLAGS.get("auto-compaction-retention")!, DEFAULT_RETENTION) +
    (auditLog === undefined ? "" : formatSetting(FLAGS.get("audit-log")!, auditLog))
  );
}
