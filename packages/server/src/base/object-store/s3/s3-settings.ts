/** Resolves the endpoint, region and credentials from the URL, the environment and the AWS files, in that order. */
import { pemToUtf8 } from "@kvorum/proto/text";
import { quote } from "@kvorum/proto/go";
import type { Env } from "../../env/env.ts";
import { readFile } from "../../env/file-io.ts";
import { silentLog } from "../../env/silent-log.ts";
import { toError } from "../../lib/error-code.ts";
import { ValueError } from "../../lib/value-error.ts";
import { parseEndpoint, parseRegion, type S3Url } from "../store-url.ts";
import {
  type AwsProfile,
  type Environment,
  readProfile,
  unreadableFile,
  variable,
} from "./aws-profile.ts";
import type { Connections } from "./connections.ts";
import { loadProxySettings } from "./proxy-settings.ts";
import { S3Failure, safeDetail } from "./s3-failure.ts";

export const DEFAULT_REGION = "us-east-1";
const ROLE_TIMEOUT_MS = 20_000;

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

/** The settings that need no I/O. */
export interface GivenSettings {
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  readonly profile: string | undefined;
  readonly keys: Credentials | undefined;
  readonly environment: Environment;
}

export interface S3Settings {
  /** Undefined for AWS. */
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  readonly credentialSource: string;
  /** Renews temporary credentials before they expire. */
  readonly credentials: () => Promise<Credentials>;
}

/** Throws `ValueError` for a malformed variable. */
export function givenSettings(url: S3Url, environment: Environment): GivenSettings {
  const get = (name: string): string | undefined => variable(environment, name);
  const first = (names: string[], parse: typeof parseRegion): string | undefined => {
    const name = names.find((candidate) => get(candidate) !== undefined);
    return name === undefined ? undefined : parse(get(name)!, name);
  };
  return {
    endpoint: url.endpoint ?? first(["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"], parseEndpoint),
    region: url.region ?? first(["AWS_REGION", "AWS_DEFAULT_REGION"], parseRegion),
    profile: url.profile ?? get("AWS_PROFILE"),
    // As in the AWS CLI, keys in the environment override AWS_PROFILE, but not an explicit profile.
    keys: url.profile === undefined ? staticKeys(get, "the environment") : undefined,
    environment,
  };
}

/** Also gives `connections` its CA bundle and proxies. */
export async function resolveSettings(
  given: GivenSettings,
  env: Pick<Env, "fs" | "clock">,
  connections: Connections,
): Promise<S3Settings> {
  const name = given.profile ?? "default";
  const source = `the AWS profile ${quote(name)}`;
  const profile = await readProfile(env.fs, given.environment, name);
  if (profile.values === undefined && name !== "default") {
    throw new S3Failure(
      "misconfigured",
      `${source} is in neither ${profile.configFile} nor ${profile.credentialsFile}${unreadableNote(profile)}; add it or name another`,
    );
  }
  const get = (key: string): string | undefined => profile.values?.get(key.toLowerCase());
  const parsed = (key: string, parse: typeof parseRegion): string | undefined => {
    const value = get(key);
    return value === undefined ? undefined : parse(value, `${key} in ${source}`);
  };
  const endpoint =
    given.endpoint ??
    parsed("s3.endpoint_url", parseEndpoint) ??
    parsed("endpoint_url", parseEndpoint);
  const region = given.region ?? parsed("region", parseRegion);
  const ca = await readCa(env, variable(given.environment, "AWS_CA_BUNDLE") ?? get("ca_bundle"));
  connections.configure(ca, await loadProxySettings(given.environment));
  const keys = given.keys ?? (get("role_arn") === undefined ? staticKeys(get, source) : undefined);
  if (keys !== undefined) {
    const credentialSource = keys === given.keys ? "the environment" : source;
    return { endpoint, region, credentialSource, credentials: () => Promise.resolve(keys) };
  }
  const { defaultProvider } = await import("./provider-library.ts");
  const requestHandler = { socketTimeout: ROLE_TIMEOUT_MS, httpsAgent: connections.https };
  const provider = defaultProvider({
    profile: name,
    configFilepath: profile.configFile,
    filepath: profile.credentialsFile,
    ignoreCache: true,
    // Without a logger, the SDK prints warnings to the console.
    logger: silentLog,
    clientConfig: { requestHandler },
    parentClientConfig: { region: region ?? DEFAULT_REGION },
  });
  const credentials = (): Promise<Credentials> => callProvider(provider, profile, env);
  return { endpoint, region, credentialSource: "the AWS role or profile", credentials };
}

function staticKeys(
  get: (name: string) => string | undefined,
  source: string,
): Credentials | undefined {
  const accessKeyId = get("AWS_ACCESS_KEY_ID");
  const secretAccessKey = get("AWS_SECRET_ACCESS_KEY");
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw new ValueError(
      `${source} sets only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; set both`,
    );
  }
  return checked({ accessKeyId, secretAccessKey, sessionToken: get("AWS_SESSION_TOKEN") }, source);
}

/** Node's error for an invalid header would quote its value. */
function checked(credentials: Credentials, source: string): Credentials {
  if (/^[ -~]+$/.test(credentials.accessKeyId + (credentials.sessionToken ?? ""))) {
    return credentials;
  }
  throw new ValueError(
    `the access key ID or session token from ${source} has a line break or a non-ASCII character; copy it again`,
  );
}

async function readCa({ fs }: Pick<Env, "fs">, path?: string): Promise<Buffer | undefined> {
  if (path === undefined) return undefined;
  const bytes = await readFile(fs, path).catch((error: unknown) => {
    throw unreadableFile("AWS_CA_BUNDLE", path, error);
  });
  const ca = pemToUtf8(bytes);
  if (ca.includes("CERTIFICATE-----")) return ca;
  throw new S3Failure("misconfigured", `${path} has no PEM certificate; correct AWS_CA_BUNDLE`);
}

function unreadableNote({ unreadable }: AwsProfile): string {
  return unreadable.length === 0 ? "" : ` (cannot read ${unreadable.join(" and ")})`;
}

function callProvider(
  provider: () => Promise<Credentials>,
  profile: AwsProfile,
  { clock }: Pick<Env, "clock">,
): Promise<Credentials> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(providerFailure(toError(error), profile));
    const timer = clock.setTimer(ROLE_TIMEOUT_MS, () => fail(new Error("timed out")));
    provider()
      .then((credentials) => resolve(checked(credentials, "the AWS role")))
      .catch(fail)
      .finally(() => timer.cancel());
  });
}

function providerFailure({ message }: Error, profile: AwsProfile): S3Failure {
  if (message.startsWith("Could not load credentials from any providers")) {
    const hasProcess = profile.values?.has("credential_process") === true;
    const cause = hasProcess
      ? "credential_process returned no credentials"
      : "no credentials found";
    return new S3Failure(
      "denied",
      `${cause}${unreadableNote(profile)}; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or configure an AWS profile or role`,
    );
  }
  // A program's command line and output, and text that failed to parse, may contain secrets.
  const isUnsafe = /Command failed|JSON|Deserialization/.test(message);
  const detail = isUnsafe ? "its source returned no valid credentials" : safeDetail(message, []);
  return new S3Failure(
    "denied",
    `cannot get credentials (${detail}); check the AWS profile or role`,
  );
}
