/** Settings from `ETCD_…` variables. */
import { quote } from "@kvorum/proto/go";
import { isSecretValue } from "@kvorum/proto/text";
import type { FlagSet } from "./flags/flag-set.ts";
import { ValueError } from "../base/lib/value-error.ts";
import { FLAGS } from "./flags/flags.ts";
import { nearestName } from "./nearest-name.ts";
import { type ConfigNotice, warn } from "./notice.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

const PREFIX = "ETCD_";

/** Variables with the prefix that are not settings. */
const NON_FLAG_VARIABLES: ReadonlySet<string> = new Set([
  "ETCD_UNSUPPORTED_ARCH",
  "ETCD_CONFIG_FILE",
  // Images and installers keep a release number here, which is not a value of --version.
  "ETCD_VERSION",
]);

/** Bitnami's startup scripts act on these variables. Without the scripts, nothing does. */
const SCRIPT_VARIABLE_HINTS: Readonly<Record<string, string>> = {
  ETCD_ROOT_PASSWORD: "it does not enable authentication: run 'kvorumctl auth enable'",
  ETCD_START_FROM_SNAPSHOT: "it restores nothing: run 'kvorumctl snapshot restore'",
  ETCD_DISASTER_RECOVERY: "it makes no backups: use --backup-to",
};

/** Matches a variable that Kubernetes derives from a Service, and captures the Service's name. */
const SERVICE_VARIABLE =
  /^(\w+?)_(?:SERVICE_(?:HOST|PORT(?:_\w+)?)|PORT(?:_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_PORT|_ADDR)?)?)$/;

/** Every pod in the namespace of a Service named `etcd` or `etcd-…` has such variables. */
function isServiceVariable(variable: string, environment: Environment): boolean {
  const service = SERVICE_VARIABLE.exec(variable)?.[1];
  return service !== undefined && environment[`${service}_SERVICE_HOST`] !== undefined;
}

export function environmentName(flag: string): string {
  return PREFIX + flag.toUpperCase().replaceAll("-", "_");
}

/** Thrown if a flag and its environment variable are both set. Neither takes precedence, so startup fails. */
export class ShadowedVariableError extends Error {
  override readonly name = "ShadowedVariableError";
  readonly variable: string;

  constructor(variable: string) {
    super(
      "conflicting environment variable is shadowed by corresponding command-line flag " +
        "(either unset environment variable or disable flag))",
    );
    this.variable = variable;
  }
}

function displayValue(variable: string, value: string): string {
  return isSecretValue(variable, value) ? "***" : value;
}

function setFromVariable(flags: FlagSet, name: string, variable: string, value: string): void {
  try {
    flags.set(name, value);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw new ValueError(`invalid value ${quote(value)} for ${variable}: ${error.message}`);
  }
}

/** Sets every flag that has an environment variable. Throws `ValueError` or `ShadowedVariableError`. */
export function applyEnvironment(
  flags: FlagSet,

  environment: Environment,
): ConfigNotice[] {
  const notices: ConfigNotice[] = [];
  const fromCommandLine = new Set([...flags.setNames].map(environmentName));
  for (const name of [...FLAGS.keys()].sort()) {
    const variable = environmentName(name);
    const value = environment[variable] ?? "";
    if (value === "" || NON_FLAG_VARIABLES.has(variable)) continue;
    if (fromCommandLine.has(variable)) throw new ShadowedVariableError(variable);
    setFromVariable(flags, name, variable, value);
    notices.push({
      level: "info",
      msg: "recognized and used environment variable",
      fields: { "variable-name": variable, "variable-value": displayValue(variable, value) },
    });
  }
  return [...notices, ...unrecognizedVariableNotices(environment)];
}

const VARIABLES: ReadonlySet<string> = new Set([...FLAGS.keys()].sort().map(environmentName));

/** Returns the variables with the prefix that name no setting. */
export function listUnknownVariables(environment: Environment): string[] {
  return Object.keys(environment)
    .filter(
      (name) => name.startsWith(PREFIX) && !VARIABLES.has(name) && !NON_FLAG_VARIABLES.has(name),
    )
    .filter((name) => !isServiceVariable(name, environment))
    .sort();
}

function unrecognizedVariableNotices(environment: Environment): ConfigNotice[] {
  return listUnknownVariables(environment).map((name) => {
    const variable = `${name}=${displayValue(name, environment[name] ?? "")}`;
    const hint = SCRIPT_VARIABLE_HINTS[name];
    const nearest = hint === undefined ? nearestName(name, [...VARIABLES]) : undefined;
    const fields = {
      "environment-variable": variable,
      ...(nearest && { nearest }),
      ...(hint && { hint }),
    };
    return warn("unrecognized environment variable", fields);
  });
}
