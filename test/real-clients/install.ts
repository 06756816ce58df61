/** Installs the clients and builds their drivers. The output is in each directory's `bin`, which git ignores. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { goTools } from "../harness/go-tools.ts";
import { openPython } from "../harness/python.ts";
import { runCommand } from "../harness/run-command.ts";
import type { Program } from "./driver.ts";

export const CLIENTS_DIR: string = join(import.meta.dirname, "../clients");
const COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";
const JAVA_CLASS_PATH = `--class-path=${CLIENTS_DIR}/java/bin:${CLIENTS_DIR}/java/bin/*`;
export const JAVA_COMMAND: readonly string[] = [
  "java",
  "-XX:TieredStopAtLevel=1",
  "-XX:+UseSerialGC",
  JAVA_CLASS_PATH,
];

/** The driver, or the reason why it is unavailable on this host. A driver that does not compile is an error instead. */
export type Installed = Program | { readonly skip: string };

/** Resolves to the output of a command that has failed. */
async function findFailure(
  cwd: string,
  file: string,
  ...args: string[]
): Promise<string | undefined> {
  const options = { cwd, env: process.env, timeoutMs: 1_800_000 };
  const { code, stdout, stderr } = await runCommand(file, args, options).catch(
    (error: unknown) => ({
      code: 1,
      stdout: "",
      stderr: String(error),
    }),
  );
  return code === 0 ? undefined : stdout + stderr;
}

export async function compile(cwd: string, file: string, ...args: string[]): Promise<void> {
  const failure = await findFailure(cwd, file, ...args);
  if (failure !== undefined) throw new Error(`${file} failed in ${cwd}:\n${failure}`);
}

async function findMissing(...tools: string[]): Promise<string | undefined> {
  for (const tool of tools) {
    if ((await findFailure(CLIENTS_DIR, tool, "--version")) !== undefined) {
      return `no ${tool} on this machine`;
    }
  }
  return undefined;
}

export async function installGo(): Promise<Installed> {
  const tools = await goTools("driver");
  return tools.skip === false ? { command: [tools.path.driver] } : tools;
}

export function installNode(): Promise<Installed> {
  const script = join(CLIENTS_DIR, "node/main.ts");
  return Promise.resolve({
    command: [process.execPath, script],
  });
}

export async function installPython(
  script: string,
  env: NodeJS.ProcessEnv = {},
): Promise<Installed> {
  const { skip, path } = await openPython();
  return skip === false
    ? { command: [path, "-B", join(CLIENTS_DIR, "python", script)], env }
    : { skip };
}

export async function installRust(): Promise<Installed> {
  const dir = join(CLIENTS_DIR, "rust");
  const missing = await findMissing("cargo", "protoc");
  if (missing !== undefined) return { skip: missing };
  if ((await findFailure(dir, "cargo", "fetch")) !== undefined) {
    return { skip: "the crates cannot be downloaded" };
  }
  await compile(dir, "cargo", "build", "--offline", "--target-dir=bin");
  return { command: [join(dir, "bin/debug/driver")] };
}

export async function installJava(): Promise<Installed> {
  const dir = join(CLIENTS_DIR, "java");
  const missing = await findMissing("mvn", "javac");
  if (missing !== undefined) return { skip: missing };
  const pom = readFileSync(join(dir, "pom.xml"), "utf8");
  const installedPom = join(dir, "bin/pom.xml");
  if (!existsSync(installedPom) || readFileSync(installedPom, "utf8") !== pom) {
    rmSync(join(dir, "bin"), { recursive: true, force: true });
    const args = ["--batch-mode", COPY_JARS, "-DoutputDirectory=bin", "-DmarkersDirectory=bin"];
    if ((await findFailure(dir, "mvn", ...args)) !== undefined) {
      return { skip: "the Maven artifacts cannot be downloaded" };
    }
    writeFileSync(installedPom, pom);
  }
  await compile(dir, "javac", JAVA_CLASS_PATH, "-d", "bin", "Driver.java", "Availability.java");
  return { command: [...JAVA_COMMAND, "Driver"] };
}
