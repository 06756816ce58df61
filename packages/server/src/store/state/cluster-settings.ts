/**
 * Cluster-wide settings that override each member's flags: a replicated map of names to strings, which
 * changes only when log entries are applied. It also holds the limits and protected prefixes.
 *
 * It is stored in etcd's `cluster` bucket, so backups include it. etcd ignores unknown keys in that bucket. The
 * settings of continuous backup must not apply to a restored cluster, so `BackupStore` holds those.
 */
import { isBackupSetting, type SettingsChangeRequest } from "@kvorum/proto";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { parseRules, type TrafficRules } from "./traffic-rules.ts";
import { type PartialSettings, type RawSettings, parseSettings } from "./setting-values.ts";

export const clusterSettingsKey: Buffer = Buffer.from("kvorumSettings");
/** Followed by a member's name. The value holds the settings that its successor inherits. */
export const MEMBER_SETTINGS_PREFIX = "member-settings/";
/** Followed by a member's ID. It extends the prefix above, which release 0.5.0 also hides from its settings. */
export const TRUST_RECORD_PREFIX: string = `${MEMBER_SETTINGS_PREFIX}/trust/`;
/** Holds the archiver's settings, which the same prefix hides. */
export const BACKUP_SETTINGS_RECORD: string = `${MEMBER_SETTINGS_PREFIX}/backup`;
/** Present if the cluster was secured in place, and its members accept only TLS. */
export const TLS_REQUIRED_RECORD: string = `${MEMBER_SETTINGS_PREFIX}/tls-required`;
/** Followed by a host name or address that every member serves to clients. */
export const SHARED_NAME_PREFIX = "shared-name/";

export class ClusterSettings {
  readonly #backend: Backend;
  #rawValues: RawSettings;
  #values: PartialSettings;
  #rules: TrafficRules;

  constructor(backend: Backend) {
    const stored = backend.get(buckets.cluster, clusterSettingsKey);
    this.#backend = backend;
    this.#rawValues = stored === undefined ? new Map() : decodeSettings(stored);
    this.#values = parseSettings(this.#rawValues);
    this.#rules = parseRules(this.#rawValues);
  }

  /** The unparsed values, keyed by name. Contains only the settings that are set. */
  get rawValues(): RawSettings {
    return this.#rawValues;
  }

  /** The parsed values. A member falls back to its own flag for any that is undefined. */
  get values(): PartialSettings {
    return this.#values;
  }

  /** The limits and protected prefixes. The object is replaced at each change. */
  get rules(): TrafficRules {
    return this.#rules;
  }

  /** Applies a log entry. */
  change({ set, unset }: SettingsChangeRequest): void {
    const rawValues = new Map(this.#rawValues);
    for (const { flag, value } of set) if (!isBackupSetting(flag)) rawValues.set(flag, value);
    for (const name of unset) rawValues.delete(name);
    this.#rawValues = rawValues;
    this.#values = parseSettings(rawValues);
    this.#rules = parseRules(rawValues);
    const json = JSON.stringify(Object.fromEntries(rawValues));
    this.#backend.put(buckets.cluster, clusterSettingsKey, Buffer.from(json));
  }
}

export function decodeSettings(bytes: Uint8Array): RawSettings {
  const stored = JSON.parse(Buffer.from(bytes).toString()) as Readonly<Record<string, string>>;
  return new Map(Object.entries(stored));
}
