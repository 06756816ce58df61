/**
 * Loads settings from a YAML or JSON file. Keys are flag names, except that security, discovery and socket
 * settings are in nested maps whose keys map to flags. As in etcd, a duration without a unit is in
 * nanoseconds, and `null` keeps the default.
 */
import { ValueError } from "../base/lib/value-error.ts";
import { readFileValue } from "./file-values.ts";
import type { FlagDefinition } from "./flags/definition.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import { FLAGS } from "./flags/flags.ts";
import type { UnknownSetting } from "./ignored-security.ts";
import { nearestName } from "./nearest-name.ts";
import type { ConfigNotice } from "./notice.ts";
import { readYaml, type Yaml, type YamlEntry, type YamlValue } from "./yaml-file.ts";

/** An unparsable URL in the file. As in etcd, it is printed directly, not logged, before exiting. */
export class FileUrlError extends Error {
  override readonly name = "FileUrlError";
}

const SECURITY_KEYS = [
  "cert-file",
  "key-file",
  "client-cert-file",
  "client-key-file",
  "client-cert-auth",
  "trusted-ca-file",
  "auto-tls",
] as const;

function securityFlags(prefix: string): Record<string, string> {
  return Object.fromEntries(SECURITY_KEYS.map((key) => [key, prefix + key]));
}

/** Maps the keys of each nested map to flags. Deeper maps are named by their dotted path. */
const NESTED_FLAGS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "client-transport-security": {
    ...securityFlags(""),
    "allowed-cn": "client-cert-allowed-cn",
    "allowed-hostname": "client-cert-allowed-hostname",
  },
  "peer-transport-security": {
    ...securityFlags("peer-"),
    "allowed-cn": "peer-cert-allowed-cn",
    "allowed-hostname": "peer-cert-allowed-hostname",
    "skip-client-san-verification": "peer-skip-client-san-verification",
  },
  "discovery-config": {
    token: "discovery-token",
    endpoints: "discovery-endpoints",
    "dial-timeout": "discovery-dial-timeout",
    "request-timeout": "discovery-request-timeout",
    "keepalive-time": "discovery-keepalive-time",
    "keepalive-timeout": "discovery-keepalive-timeout",
  },
  "discovery-config.secure": {
    cert: "discovery-cert",
    key: "discovery-key",
    cacert: "discovery-cacert",
    "insecure-transport": "discovery-insecure-transport",
    "insecure-skip-tls-verify": "discovery-insecure-skip-tls-verify",
  },
  "discovery-config.auth": { username: "discovery-user", password: "discovery-password" },
  "socket-options": {
    "reuse-port": "socket-reuse-port",
    "reuse-address": "socket-reuse-address",
  },
};

/** Keys with no corresponding flag. Silently ignoring them would be unsafe, so any value is rejected with this remedy. */
const NOT_SUPPORTED: ReadonlyMap<string, string> = new Map([
  ["discovery-config.secure.server-name", "use that name in the endpoints instead"],
  ["discovery-config.auth.token", "set username and password instead"],
]);

/** Flags that a file cannot set. */
const COMMAND_LINE_ONLY: ReadonlySet<string> = new Set([
  "config-file",
  "discovery-fallback",
  "version",
]);

/**
 * The setting name to use in a URL error, by flag. etcd names the wrong setting here, and Kvorum matches its message.
 */
const URL_ERROR_NAMES: Readonly<Record<string, string>> = {
  "advertise-client-urls": "advertise-peer-urls",
};

export function isFileSetting({ kind, name }: FlagDefinition): boolean {
  return kind !== "ignored" && !COMMAND_LINE_ONLY.has(name);
}

export interface ConfigFile {
  readonly path: string;
  readonly text: string;
}

/**
 * Sets every flag in the file and returns the unknown keys with their warnings. Throws `ValueError` or `FileUrlError`,
 * with the line number.
 */
export function applyConfigFile(
  flags: FlagSet,

  { path, text }: ConfigFile,
  yaml: Yaml,
): { readonly notices: readonly ConfigNotice[]; readonly unknownKeys: readonly UnknownSetting[] } {
  const root = readYaml(path, text, yaml);
  const loader = new FileLoader(flags, path);
  if (root.kind === "map") loader.applyTopLevel(root.entries);
  else if (root.kind !== "null") {
    throw new ValueError(`${path}:1: expected settings of the form "name: value"`);
  }
  return loader;
}

class FileLoader {
  readonly notices: ConfigNotice[] = [];
  readonly unknownKeys: UnknownSetting[] = [];
  readonly #visited = new Set<YamlValue>();
  readonly #flags: FlagSet;
  readonly #path: string;
  /** The key that last set each flag. A flag can have both a nested and a top-level key. */
  readonly #keysByFlag = new Map<string, string>();

  constructor(flags: FlagSet, path: string) {
    this.#flags = flags;
    this.#path = path;
  }

  applyTopLevel(entries: readonly YamlEntry[]): void {
    const names = [...FLAGS.values()]
      .filter(isFileSetting)
      .map(({ name }) => [name, name] as const);
    this.#apply(entries, "", Object.fromEntries(names));
  }

  /** `prefix` is the path of the enclosing map with a trailing dot, or empty at the top level. */
  #apply(
    entries: readonly YamlEntry[],
    prefix: string,
    names: Readonly<Record<string, string>>,
  ): void {
    const seen = new Set<string>();
    for (const { key: rawKey, line, value, warning } of entries) {
      // Go's JSON library ignores the case of keys.
      const key = rawKey.toLowerCase();
      const path = prefix + key;
      const location = {
        path: `${this.#path}:${line}`,
        key: prefix + withoutValue(rawKey),
      };
      if (seen.has(key)) this.#warn("duplicate configuration key; using the last value", location);
      seen.add(key);
      if (warning !== undefined) this.#warn(warning, location);
      const nested = NESTED_FLAGS[path];
      const flag = FLAGS.get(names[key] ?? "");
      if (nested !== undefined) this.#applyMap(path, line, value, nested);
      else if (flag !== undefined) this.#set(path, line, flag, value);
      else
        this.#reportUnknown(path, value, location, [
          ...Object.keys(names),
          ...nestedMapKeys(prefix),
        ]);
    }
  }

  #applyMap(
    path: string,
    line: number,
    value: YamlValue,
    names: Readonly<Record<string, string>>,
  ): void {
    if (value.kind === "map") this.#apply(value.entries, `${path}.`, names);
    else if (value.kind !== "null") {
      throw this.#invalidValueError(path, line, "expected a map of settings");
    }
  }

  #reportUnknown(
    path: string,
    value: YamlValue,
    location: { readonly path: string; readonly key: string },
    known: readonly string[],
  ): void {
    const remedy = NOT_SUPPORTED.get(path);
    if (remedy === undefined) {
      const nearest = nearestName(path.slice(path.lastIndexOf(".") + 1), known);
      const hint = nearest === undefined ? {} : { nearest };
      this.#warn("unrecognized configuration key", { ...location, ...hint });
      this.#addUnknown(location.key, value, location.path);
    } else if (value.kind !== "null" && !(value.kind === "scalar" && value.text === "")) {
      throw new ValueError(
        `${location.path}: ${path} is not supported by this version of kvorum: ${remedy}`,
      );
    }
  }

  #addUnknown(name: string, value: YamlValue, location: string): void {
    // Aliases may repeat a subtree many times, or form a cycle.
    if (value.kind !== "scalar" && this.#visited.has(value)) return;
    this.#visited.add(value);
    if (value.kind === "map") {
      for (const { key, line, value: inner } of value.entries) {
        this.#addUnknown(`${name}.${withoutValue(key)}`, inner, `${this.#path}:${line}`);
      }
    } else if (value.kind === "list") {
      for (const item of value.items) this.#addUnknown(name, item, location);
    } else if (value.kind === "scalar")
      this.unknownKeys.push({ name, value: value.text, location });
  }

  #warn(msg: string, fields: ConfigNotice["fields"]): void {
    this.notices.push({ level: "warn", msg, fields });
  }

  #invalidValueError(key: string, line: number, reason: string): ValueError {
    return new ValueError(`${this.#path}:${line}: ${key}: ${reason}`);
  }

  #assign(key: string, line: number, name: string, value: string | readonly string[]): void {
    const earlierKey = this.#keysByFlag.get(name) ?? key;
    const overrides = earlierKey !== key && !this.#flags.isDefault(name);
    // etcd reads only the nested key, so an empty top-level one must not remove a CA or a list of allowed names.
    if (overrides && key === name && value.length === 0) return;
    const earlierValue = this.#flags.getRaw(name);
    if (typeof value === "string") this.#flags.set(name, value);
    else this.#flags.setList(name, value);
    this.#keysByFlag.set(name, key);
    if (overrides && this.#flags.getRaw(name) !== earlierValue) {
      const fields = { path: `${this.#path}:${line}`, key, overrides: earlierKey };
      this.#warn("conflicting configuration keys; using the last value", fields);
    }
  }

  #set(key: string, line: number, flag: FlagDefinition, value: YamlValue): void {
    if (value.kind === "null") return;
    // Programs that generate the file write an empty string for a choice that they have not made.
    if (flag.valid !== undefined && value.kind === "scalar" && value.text === "") return;
    try {
      this.#assign(key, line, flag.name, readFileValue(flag, value));
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      if (flag.kind !== "urls") throw this.#invalidValueError(key, line, error.message);
      const name = URL_ERROR_NAMES[flag.name] ?? flag.name;
      throw new FileUrlError(
        `${this.#path}:${line}: unexpected error setting up ${name}: ${error.message}`,
      );
    }
  }
}

/** A key that lacks the space after its colon includes its value, which may be a secret. */
function withoutValue(key: string): string {
  return key.replace(/(?:[:=]|(?<=\S)\s).*/s, "");
}

/** Returns the keys of the maps that can be nested in the given map. */
function nestedMapKeys(prefix: string): string[] {
  return Object.keys(NESTED_FLAGS)
    .filter((path) => path.startsWith(prefix) && !path.slice(prefix.length).includes("."))
    .map((path) => path.slice(prefix.length));
}
