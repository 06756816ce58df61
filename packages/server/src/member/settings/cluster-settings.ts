/**
 * Cluster-wide settings that override each member's flags: a replicated map of names to strings, which
 * changes only when log entries are applied.
 *
 * It is stored in etcd's `cluster` bucket, so backups include it. etcd ignores unknown keys in that bucket.
 */
import type { SettingsChangeRequest } from "@kvorum/proto";
import type { Backend } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { type PartialSettings, type SettingTexts, valuesOf } from "./setting-values.ts";

export const clusterSettingsKey: Buffer = Buffer.from("kvorumSettings");

export class ClusterSettings {
  readonly #backend: Backend;
  #texts: SettingTexts;
  #values: PartialSettings;

  constructor(backend: Backend) {
    const stored = backend.get(buckets.cluster, clusterSettingsKey);
    this.#backend = backend;
    this.#texts = stored === undefined ? new Map() : decode(stored);
    this.#values = valuesOf(this.#texts);
  }

  /** The unparsed values, keyed by name. Contains only the settings that are set. */
  get texts(): SettingTexts {
    return this.#texts;
  }

  /** The parsed values. A member falls back to its own flag for any that is undefined. */
  get values(): PartialSettings {
    return this.#values;
  }

  /** Applies a log entry. */
  change({ set, unset }: SettingsChangeRequest): void {
    const texts = new Map(this.#texts);
    for (const { flag, value } of set) texts.set(flag, value);
    for (const name of unset) texts.delete(name);
    this.#texts = texts;
    this.#values = valuesOf(texts);
    this.#backend.put(buckets.cluster, clusterSettingsKey, encode(texts));
  }
}

function encode(texts: SettingTexts): Uint8Array {
  return Buffer.from(JSON.stringify(Object.fromEntries(texts)));
}

function decode(bytes: Uint8Array): SettingTexts {
  const stored = JSON.parse(Buffer.from(bytes).toString()) as Readonly<Record<string, string>>;
  return new Map(Object.entries(stored));
}
