/** Reads a profile from the shared AWS config and credentials files. */
import { homedir } from "node:os";
import { join } from "node:path";
import { toUtf8 } from "@kvorum/proto/text";
import { readFile } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { errorCode } from "../../lib/error-code.ts";
import { S3Failure } from "./s3-failure.ts";

export type Environment = Readonly<Record<string, string | undefined>>;
/** A nested setting has a name such as `s3.endpoint_url`. */
type Section = Map<string, string>;

export interface AwsProfile {
  readonly configFile: string;
  readonly credentialsFile: string;
  /** Undefined if neither file has the profile. */
  readonly values: ReadonlyMap<string, string> | undefined;
  /** The files in the home directory that exist but cannot be read. */
  readonly unreadable: readonly string[];
}

/** Empty variables count as unset. Values from mounted secrets often end with a newline. */
export function variable(environment: Environment, name: string): string | undefined {
  return environment[name]?.trim() || undefined;
}

export async function readProfile(
  fs: FileSystem,
  environment: Environment,
  name: string,
): Promise<AwsProfile> {
  const unreadable: string[] = [];
  const read = async (setting: string, fileName: string) => {
    const home = homeDirectory(environment);
    const given = variable(environment, setting)?.replace(/^~(?=[/\\])/, () => home);
    const path = given ?? join(home, ".aws", fileName);
    try {
      return { path, sections: parseSections(toUtf8(await readFile(fs, path)).toString()) };
    } catch (error) {
      const code = errorCode(error);
      const isMissing = code === "ENOENT" || code === "ENOTDIR";
      if (given !== undefined && !isMissing) throw unreadableFile(setting, path, error);
      // A service often has no access to its home directory, and gets its credentials elsewhere.
      if (!isMissing) unreadable.push(path);
      return { path, sections: new Map<string, Section>() };
    }
  };
  const config = await read("AWS_CONFIG_FILE", "config");
  const credentials = await read("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  const sections = [
    name === "default" ? config.sections.get(name) : undefined,
    config.sections.get(`profile ${name}`),
    credentials.sections.get(name),
  ].filter((section) => section !== undefined);
  const values = new Map(sections.flatMap((section) => [...section]));
  const services = config.sections.get(`services ${values.get("services")}`);
  for (const [key, value] of services ?? []) values.set(key, value);
  return {
    configFile: config.path,
    credentialsFile: credentials.path,
    values: sections.length === 0 ? undefined : values,
    unreadable,
  };
}

export function unreadableFile(setting: string, path: string, error: unknown): S3Failure {
  return new S3Failure(
    "misconfigured",
    `${path} is not readable (${errorCode(error) ?? "I/O error"}); correct ${setting} or the file's permissions`,
  );
}

function homeDirectory(environment: Environment): string {
  try {
    return variable(environment, "HOME") ?? homedir();
  } catch {
    // A container's user may have no entry in /etc/passwd.
    return "/";
  }
}

function parseSections(text: string): Map<string, Section> {
  const sections = new Map<string, Section>();
  let section: Section | undefined;
  let parent: string | undefined;
  for (const rawLine of text.split("\n")) {
    const line = rawLine.replace(/(?:^|\s)[#;].*/s, "").trim();
    const title = /^\[(.*)\]$/.exec(line)?.[1]?.replaceAll(/["']/g, "").trim().replace(/\s+/, " ");
    if (title !== undefined) {
      section = sections.getOrInsert(title, new Map());
      parent = undefined;
      continue;
    }
    const [, key, value = ""] = /^([\w.-]+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (key === undefined) continue;
    if (!/^[ \t]/.test(rawLine)) parent = value === "" ? key : undefined;
    if (value === "") continue;
    section?.set((parent === undefined ? key : `${parent}.${key}`).toLowerCase(), value);
  }
  return sections;
}
