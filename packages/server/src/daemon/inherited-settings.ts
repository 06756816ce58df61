/**
 * Gives a member with `--auto-join` what an invited member receives, and what its lost data directory had saved. Only
 * flags that the member does not set are saved, so members with one command line save nothing.
 */
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { areSameUrls } from "@kvorum/proto";
import type { Config } from "../config/config.ts";
import { flagsInScope } from "../config/flags/flag-scopes.ts";
import { type ConfigInput, requireConfig } from "../config/parse-config.ts";
import type { FileSystem } from "../base/env/file-system.ts";
import type { Env } from "../base/env/env.ts";
import { toError } from "../base/lib/error-code.ts";
import type {
  LocalSettings,
  SavedSettings,
  SettingsResponse,
} from "../features/auto-join/protocol.ts";
import {
  joinedFilePath,
  type JoinedSettings,
  NO_MEMBER_ID,
  readJoined,
} from "../config/joined-settings.ts";
import { fileFlags } from "../features/join/join-config.ts";
import { readConfiguredFile } from "../transport/tls/certificate-files.ts";

const CRL_FLAGS = ["client-crl-file", "peer-crl-file"] as const;
/** A WAL without its store fails the start. The settings of continuous backup must stay out of backups. */
const NOT_RECORDED = /^(?:name|initial-advertise-peer-urls|wal-dir|backup-.*)$/;

type Flags = Readonly<Record<string, string>>;

export class InheritedSettings implements LocalSettings {
  readonly #config: Config;
  readonly #input: ConfigInput;
  readonly #env: Pick<Env, "fs" | "log">;
  readonly #joined: JoinedSettings | undefined;
  readonly #savedFlags: Flags;

  /** `config` has just been parsed from `input`. */
  constructor(config: Config, input: ConfigInput, env: Pick<Env, "fs" | "log">) {
    this.#config = config;
    this.#input = input;
    this.#env = env;
    this.#joined = readJoined(config.dataDir, input.readSaved);
    this.#savedFlags = { ...this.#joined?.flags, ...this.#joined?.newerFlags };
  }

  isStale(): boolean {
    return !isDeepStrictEqual(
      readJoined(this.#config.dataDir, this.#input.readSaved),
      this.#joined,
    );
  }

  get saved(): SavedSettings | undefined {
    const inDataDir = `${resolve(this.#config.dataDir)}/`;
    const isLostFile = (flag: string, value: string): boolean =>
      flag.endsWith("-file") && value.startsWith(inDataDir);
    const known = flagsInScope("shared", "host", "saved");
    const entries = Object.entries(this.#savedFlags).filter(
      ([flag, value]) =>
        known.includes(flag) &&
        !NOT_RECORDED.test(flag) &&
        !this.#isExplicit(flag) &&
        !isLostFile(flag, value),
    );
    const neededFlags = fileFlags(this.#config).filter((flag) => !this.#isExplicit(flag));
    if (entries.length + neededFlags.length === 0) return undefined;
    return { peerUrls: this.#config.peerUrls, flags: Object.fromEntries(entries), neededFlags };
  }

  async share(): Promise<SettingsResponse> {
    const config = this.#config;
    const crls: Record<string, string[]> = {};
    for (const flag of CRL_FLAGS) crls[flag] = await readCrls(this.#env.fs, config.flags[flag]);
    return {
      flags: Object.fromEntries(config.shared.map(({ flag, value }) => [flag, value])),
      neededFlags: [
        ...fileFlags(config),
        ...config.hostSpecificFlags.filter((flag) => !flag.endsWith("-urls")),
      ],
      auditLog: config.flags["audit-log"],
      crls,
    };
  }

  async adopt(responses: readonly [SettingsResponse, ...SettingsResponse[]]): Promise<boolean> {
    const [first] = responses;
    // A member without a record must not become the only one that does not audit.
    const allAudit = responses.length > 1 && responses.every(({ auditLog }) => auditLog);
    const audit = allAudit && first.saved === undefined && { "audit-log": first.auditLog! };
    const added = this.#chooseFlags({ ...first, flags: { ...first.flags, ...audit } });
    const flags = { ...added, ...this.#savedFlags };
    const copies = await this.#mergeCrls(responses, flags);
    const files = [...new Set([...(this.#joined?.files ?? []), ...copies.keys()])];
    const missing = [
      ...new Set([...first.neededFlags, ...(first.saved?.neededFlags ?? [])]),
    ].filter(
      (flag) =>
        flag in this.#config.flags && !this.#isSet(flag) && !(flag in added) && !copies.has(flag),
    );
    if (missing.length > 0) {
      throw new Error(
        `this member needs ${formatFlags(missing)}, which the cluster cannot pass on: ` +
          "restart it with this host's values, or with the default values to go without",
      );
    }
    const names = [...Object.keys(added), ...copies.keys()];
    if (names.length === 0) return false;
    const { splitFlags, writeJoined } = await import(
      "../features/join/joiner/save-join-settings.ts"
    );
    const blank = { invitation: "", memberId: NO_MEMBER_ID, clusterId: "0" };
    const settings = { ...blank, ...this.#joined, ...splitFlags(flags) };
    await this.#verify({ ...settings, files: this.#joined?.files ?? [] }).catch(
      (error: unknown) => {
        throw new Error(
          `the inherited settings are not valid on this host: ${toError(error).message}; ` +
            "fix that, or restart this member with its own value for the flag",
        );
      },
    );
    if (this.isStale()) return true;
    const { dataDir } = this.#config;
    await writeJoined(this.#env.fs, dataDir, { ...settings, files }, copies);
    this.#env.log.info("inherited settings from the cluster", {
      flags: names,
      path: joinedFilePath(dataDir),
    });
    return true;
  }

  #isExplicit(flag: string): boolean {
    return this.#config.explicitFlags?.has(flag) === true;
  }

  #isSet(flag: string): boolean {
    return (
      this.#isExplicit(flag) ||
      flag in this.#savedFlags ||
      this.#joined?.files.includes(flag) === true
    );
  }

  /** The member's own earlier values come first, so that a replacement changes no more than a restart. */
  #chooseFlags({ flags, saved }: SettingsResponse): Flags {
    const known = flagsInScope("shared", "host", "saved");
    const hasMoved = !areSameUrls(saved?.peerUrls ?? [], this.#config.peerUrls);
    const entries = Object.entries({ ...flags, ...saved?.flags }).filter(
      ([flag]) =>
        known.includes(flag) && !this.#isSet(flag) && !(hasMoved && flag.endsWith("-urls")),
    );
    return Object.fromEntries(entries);
  }

  /** Returns the files that change. Any member, the leader too, may have only an old copy, so all lists are kept. */
  async #mergeCrls(
    responses: readonly SettingsResponse[],
    flags: Flags,
  ): Promise<Map<string, string>> {
    const copies = new Map<string, string>();
    for (const flag of CRL_FLAGS.filter((name) => !this.#isExplicit(name) && !(name in flags))) {
      const own = new Set(await readCrls(this.#env.fs, this.#config.flags[flag]));
      const all = new Set([...own, ...responses.flatMap(({ crls }) => crls[flag] ?? [])]);
      if (all.size > own.size) copies.set(flag, [...all].join(""));
    }
    return copies;
  }

  async #verify(settings: JoinedSettings): Promise<void> {
    const settingsPath = joinedFilePath(this.#config.dataDir);
    const readSaved = (path: string): Uint8Array | undefined =>
      path === settingsPath ? Buffer.from(JSON.stringify(settings)) : this.#input.readSaved(path);
    const config = requireConfig({ ...this.#input, readSaved });
    const { checkFiles } = await import("../features/join/joiner/joiner-flags.ts");
    await checkFiles(config, this.#env.fs);
    const path = config.flags["audit-log"];
    if (path !== "") (await import("../features/audit/audit-file.ts")).checkAuditPath(path);
  }
}

function formatFlags(names: readonly string[]): string {
  return names.map((name) => `--${name}`).join(", ");
}

async function readCrls(fs: FileSystem, path: string): Promise<string[]> {
  const file = await readConfiguredFile(fs, path);
  if (file === undefined) return [];
  return (await import("../transport/tls/revocation-list.ts")).toPemLists(file);
}
