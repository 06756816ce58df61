/**
 * The TLS mode that `kvorumctl cluster tls` records in a data directory. It sets the schemes of the member's URLs, so that
 * one procedure serves members whose URLs come from flags, from a file or from a join.
 */
import type { TlsModeDetails } from "@kvorum/proto";
import { toUtf8 } from "@kvorum/proto/text";
import { isString, tryParseJson } from "../base/lib/json.ts";
import { isSecureUrl } from "../base/lib/member-url.ts";
import { ValueError } from "../base/lib/value-error.ts";
import { getDataDir } from "./data-dir.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import { JOINED_DIR, type ReadSavedFile, savedFileName } from "./joined-settings.ts";

export const TLS_MODE_FILE = "tls-mode.json";

const FILE_FLAGS = ["cert-file", "key-file", "trusted-ca-file"] as const;
/** The metrics ports are absent, because they exist for probes that have no certificate. */
const LISTEN_FLAGS = ["listen-client-urls", "listen-client-http-urls", "listen-peer-urls"];
const ADVERTISE_FLAGS = ["advertise-client-urls", "initial-advertise-peer-urls"];

/** The absolute paths of the operator's own files, which serve both ports. */
export type OwnCertificateFiles = Readonly<Record<(typeof FILE_FLAGS)[number], string>>;

/** The contents of `TLS_MODE_FILE`. */
export interface TlsModeRecord {
  readonly mode: "allowed" | "required";
  /** Absent if the member uses managed files. */
  readonly files?: OwnCertificateFiles | undefined;
}

/** Throws `ValueError` if the file is corrupt, because ignoring it would reopen the plaintext ports. */
export function parseTlsMode(text: string, path: string): TlsModeRecord {
  const { mode, files } = (tryParseJson(text) ?? {}) as TlsModeRecord;
  const hasPaths = files === undefined || FILE_FLAGS.every((flag) => isString(files?.[flag]));
  if (["allowed", "required"].includes(mode) && hasPaths) return { mode, files };
  throw new ValueError(`${path} is corrupt: copy it from another member, or replace this member`);
}

/** `explicit` names the flags that the operator has set. Throws `ValueError`. */
export function applyTlsMode(
  flags: FlagSet,
  readSaved: ReadSavedFile,
  explicit: ReadonlySet<string>,
): TlsModeDetails {
  const directory = `${getDataDir(flags)}/${JOINED_DIR}`;
  const path = `${directory}/${TLS_MODE_FILE}`;
  const hasOwnTls = LISTEN_FLAGS.some((name) => flags.get(name, "urls").some(isSecureUrl));
  const bytes = readSaved(path);
  if (bytes === undefined) return { mode: "off", hasOwnTls, plaintextFlags: [] };
  const { mode, files } = parseTlsMode(toUtf8(bytes).toString(), path);
  const plaintextFlags = [...LISTEN_FLAGS, ...ADVERTISE_FLAGS].filter(
    (name) => explicit.has(name) && flags.get(name, "urls").some(({ scheme }) => scheme === "http"),
  );
  const scheme = mode === "required" ? "https" : "http";
  for (const name of LISTEN_FLAGS) setSchemes(flags, name, [scheme, "https"]);
  for (const name of ADVERTISE_FLAGS) setSchemes(flags, name, [scheme]);
  const members = flags.getRaw("initial-cluster");
  if (members) flags.set("initial-cluster", members.replaceAll(/=https?:/g, `=${scheme}:`));
  const managed: string[] = [];
  for (const prefix of ["", "peer-"]) {
    flags.set(`${prefix}client-cert-auth`, "true");
    for (const file of FILE_FLAGS) {
      const name = prefix + file;
      if (flags.get(name, "string") !== "") continue;
      if (files === undefined) managed.push(name);
      flags.set(name, files?.[file] ?? `${directory}/${savedFileName(name)}`);
    }
  }
  // A restore brings back the mode, but no certificates.
  const isMissing = (name: string): boolean => readSaved(flags.get(name, "string")) === undefined;
  if (mode === "required" && managed.length > 0 && managed.every(isMissing)) {
    const names = managed.map((name) => `--${name}`).join(", ");
    throw new ValueError(
      `the cluster requires TLS, and ${directory} lacks the files for it: set ${names}, or restore again with "kvorum init --restore" or with --allow-plaintext`,
    );
  }
  return { mode, hasOwnTls, plaintextFlags };
}

/** Leaves Unix sockets as they are. */
function setSchemes(flags: FlagSet, name: string, schemes: readonly string[]): void {
  const urls = flags
    .get(name, "urls")
    .flatMap(({ text }) => schemes.map((scheme) => text.replace(/^https?:/, `${scheme}:`)));
  if (urls.length > 0) flags.set(name, [...new Set(urls)].join(","));
}
