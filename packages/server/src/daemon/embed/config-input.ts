/** Collects the configuration input from the process, for both the binary and embedded members. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import type { Yaml } from "../../config/yaml-file.ts";
import type { Environment } from "../../config/environment.ts";
import { resolveJoin } from "../../features/join/config/join-settings.ts";
import { STDIN } from "../../features/join/config/join-source.ts";
import type { ConfigInput } from "../../config/parse-config.ts";
import { ETCD_VERSION, KVORUM_VERSION } from "../../base/lib/version.ts";

/** Loads `yaml` only if a configuration file is specified, because loading it takes a tenth of the startup time. */
export async function loadConfigInput(
  argv: readonly string[],
  env: Environment,
): Promise<ConfigInput> {
  const hasConfigFile = env["ETCD_CONFIG_FILE"] !== undefined || argv.some(isConfigFileFlag);
  const yaml: Yaml | undefined = hasConfigFile
    ? (await import("./yaml-library.ts")).yaml
    : undefined;
  // The configuration is parsed again after a join, but standard input and pipes can be read only once.
  const files = new Map<string, Buffer>();
  return {
    argv,
    env,
    versions: {
      etcd: ETCD_VERSION,
      kvorum: KVORUM_VERSION,
      node: process.version,
      platform: `${process.platform}/${process.arch}`,
    },
    hostName: hostname(),
    resolveJoin,
    exists: existsSync,
    readFile: (path) =>
      files.getOrInsertComputed(path, () => readFileSync(path === STDIN ? 0 : path)),
    listWorkingDirectory: () => readdirSync("."),
    readSaved: (path) => (existsSync(path) ? readFileSync(path) : undefined),
    loadYaml: () => {
      if (yaml === undefined) throw new TypeError("the YAML library was not loaded");
      return yaml;
    },
  };
}

function isConfigFileFlag(argument: string): boolean {
  return /^--?config-file(=|$)/.test(argument);
}
