/** Executes deploy/Dockerfile without Docker, in a Debian root created by debootstrap. */
import { cpSync, existsSync, readFileSync, symlinkSync } from "node:fs";
import { machine } from "node:os";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { npmInstall } from "../harness/npm-install.ts";
import { runCommand } from "../harness/run-command.ts";

const checkout = join(import.meta.dirname, "../..");
export const deployDir = join(checkout, "deploy");

interface Instruction {
  readonly name: string;
  readonly text: string;
}

/** The settings that a container inherits from its image. */
export interface ImageSettings {
  readonly env: Readonly<Record<string, string>>;
  /** uid:gid */
  readonly user: string;
  readonly workdir: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly healthcheck: readonly string[];
  readonly volumes: readonly string[];
}

const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

function readInstructions(): Instruction[] {
  const text = readFileSync(join(deployDir, "Dockerfile"), "utf8")
    .replaceAll(/^\s*#.*\n/gm, "")
    .replaceAll("\\\n", "");
  return text
    .split("\n")
    .filter((line) => line.trim() !== "")
    .map((line) => {
      const [, name = "", rest = ""] = /^(\w+)\s+(.*)$/.exec(line) ?? [];
      return { name, text: rest };
    });
}

interface Stage {
  /** An image, or the name of an earlier stage. */
  readonly from: string;
  readonly name: string;
  readonly instructions: Instruction[];
}

function readStages(): Stage[] {
  const stages: Stage[] = [];
  const defaults = new Map<string, string>();
  for (const instruction of readInstructions()) {
    if (instruction.name === "ARG" && stages.length === 0) {
      defaults.set(...(instruction.text.split("=", 2) as [string, string]));
    } else if (instruction.name === "FROM") {
      const text = instruction.text.replace(
        /\$\{(\w+)\}/,
        (_, name: string) => defaults.get(name)!,
      );
      const [from = "", name = ""] = text.split(" AS ");
      stages.push({ from, name, instructions: [] });
    } else stages.at(-1)!.instructions.push(instruction);
  }
  return stages;
}

const isStage = (name: string): boolean => readStages().some((stage) => stage.name === name);

/** The default target is the last stage. */
function findStage(target: string | undefined): Stage {
  const stage = readStages().findLast(({ name }) => target === undefined || name === target);
  if (stage === undefined) throw new Error(`the Dockerfile has no stage ${target}`);
  return stage;
}

function inheritedInstructions({ from, instructions }: Stage): Instruction[] {
  return [...(isStage(from) ? inheritedInstructions(findStage(from)) : []), ...instructions];
}

function parseList(text: string): string[] {
  return JSON.parse(text) as string[];
}

export function imageSettings(target?: string): ImageSettings {
  const instructions = inheritedInstructions(findStage(target));
  const last = new Map(instructions.map(({ name, text }) => [name, text]));
  const env = instructions.filter(({ name }) => name === "ENV");
  return {
    env: {
      PATH,
      ...Object.fromEntries(env.map(({ text }) => text.split("=", 2) as [string, string])),
    },
    user: last.get("USER") ?? "0:0",
    workdir: last.get("WORKDIR") ?? "/",
    entrypoint: parseList(last.get("ENTRYPOINT") ?? "[]"),
    command: parseList(last.get("CMD") ?? "[]"),
    healthcheck: parseList(/CMD (.*)$/.exec(last.get("HEALTHCHECK") ?? "")?.[1] ?? "[]"),
    volumes: instructions.flatMap(({ name, text }) => (name === "VOLUME" ? [text] : [])),
  };
}

/** Instructions that do not change files. `imageSettings` reads the relevant ones. */
const METADATA_INSTRUCTIONS = new Set([
  "USER",
  "VOLUME",
  "EXPOSE",
  "HEALTHCHECK",
  "ENTRYPOINT",
  "CMD",
  "ENV",
]);

/**
 * Like Docker, mounts devices, resolv.conf and /proc for the duration of the build. npm gets the host's registry and
 * additional CAs, as apt gets its mirror.
 */
const BUILD = `
set -eu
mount --make-rprivate /
for device in null zero random urandom; do
  touch "$ROOT/dev/$device"
  mount --bind "/dev/$device" "$ROOT/dev/$device"
done
mount -t proc proc "$ROOT/proc"
mount --bind /etc/resolv.conf "$ROOT/etc/resolv.conf"
mount -t tmpfs tmpfs "$ROOT/run"
cp "\${NODE_EXTRA_CA_CERTS:-/dev/null}" "$ROOT/run/ca.pem"
registry=$(npm config get registry)
workdir=/
run() {
  chroot "$ROOT" /usr/bin/env -i -C "$workdir" PATH="${PATH}" HOME=/root DEBIAN_FRONTEND=noninteractive \\
    npm_config_registry="$registry" NODE_EXTRA_CA_CERTS=/run/ca.pem /bin/sh -c "$1"
}
`;

/** Copies the files that .dockerignore admits and Git does not ignore, as in a clean checkout. */
async function createContext(): Promise<string> {
  const dir = makeTempDir("context");
  const patterns = readFileSync(join(checkout, ".dockerignore"), "utf8").split("\n");
  const admitted = patterns.filter((line) => line.startsWith("!")).map((line) => line.slice(1));
  const list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", ...admitted];
  for (const file of (await mustRun("git", ["-C", checkout, ...list])).split("\0").slice(0, -1)) {
    if (existsSync(join(checkout, file))) cpSync(join(checkout, file), join(dir, file));
  }
  return dir;
}

/** Translates an instruction into shell commands. */
function toShell({ name, text }: Instruction): string {
  if (name === "RUN") return `run ${quote(text)}`;
  if (name === "WORKDIR") return `workdir=${quote(text)}; mkdir -p "$ROOT$workdir"`;
  // An argument without a default is like an unset variable.
  if (METADATA_INSTRUCTIONS.has(name) || (name === "ARG" && text.endsWith("="))) return "";
  const [, stage, from, to] = /^(?:--from=(\S+) )?(\S+) (\/\S*)$/.exec(text) ?? [];
  if (name !== "COPY" || from === undefined || to === undefined) {
    throw new Error(`unsupported Dockerfile instruction: ${name} ${text}`);
  }
  const source = `${stage === undefined ? '"$CONTEXT"' : quote(roots.get(stage)!)}/${quote(from)}`;
  const target = `"$ROOT"${quote(to)}`;
  return `mkdir -p ${target}; cp -a --no-preserve=ownership ${source}/. ${target}/`;
}

let context: Promise<string> | undefined;
/** The file systems of the stages that this process has built. */
const roots = new Map<string, string>();

/** Builds a stage and those that it depends on, and returns its file system. Calls must not overlap. */
export async function buildImage(target?: string): Promise<string> {
  const { from, name, instructions } = findStage(target);
  const built = roots.get(name);
  if (built !== undefined) return built;
  const root = makeTempDir("image");
  await mustRun("cp", ["-a", `${await (isStage(from) ? buildImage(from) : pull(from))}/.`, root]);
  for (const { text } of instructions) {
    const source = /^--from=(\S+) /.exec(text)?.[1];
    if (source !== undefined) await buildImage(source);
  }
  const script = BUILD + instructions.map(toShell).join("\n");
  const namespaces = ["--mount", "--pid", "--fork", "--kill-child"];
  // Only package managers get the host's network, because another stage starts a member.
  if (!/\b(apt-get|npm|npx) /.test(instructions.map(({ text }) => text).join())) {
    namespaces.push("--net");
  }
  await mustRun("unshare", [...namespaces, "bash", "-c", script], {
    ROOT: root,
    CONTEXT: await (context ??= createContext()),
  });
  roots.set(name, root);
  return root;
}

const LIBRARY_DIR = `/usr/lib/${machine()}-linux-gnu`;

const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Resolves to the file system of a base image. `node:26-trixie-slim` is Debian with Node.js and npm in /usr/local. */
async function pull(image: string): Promise<string> {
  const pulled = roots.get(image);
  if (pulled !== undefined) return pulled;
  const root = makeTempDir("image");
  const [, major, release] = /^node:(\d+)-(\w+-slim)$/.exec(image) ?? [];
  if (major === undefined) await bootstrap(root, image);
  else {
    await mustRun("cp", ["-a", `${await pull(`debian:${release}`)}/.`, root]);
    // The official image installs libatomic, which Node.js links.
    await mustRun("cp", ["-L", join(LIBRARY_DIR, "libatomic.so.1"), join(root, LIBRARY_DIR)]);
    const local = join(root, "usr/local");
    cpSync(await fetchPackage(`node-linux-${process.arch}`, major), local, {
      recursive: true,
      filter: (path) => !path.endsWith("/share"),
    });
    const npm = join(local, "lib/node_modules/npm");
    cpSync(await fetchPackage("npm", "11"), npm, { recursive: true });
    for (const name of ["npm", "npx"]) {
      symlinkSync(`../lib/node_modules/npm/bin/${name}-cli.js`, join(local, "bin", name));
    }
  }
  roots.set(image, root);
  return root;
}

async function fetchPackage(name: string, major: string): Promise<string> {
  const installed = await npmInstall(
    `image/${name}-${major}`,
    `${name}@${major}`,
    "--no-bin-links",
  );
  if ("skip" in installed) throw new Error(installed.skip);
  return join(installed.dir, "node_modules", name);
}

/** Creates the equivalent of `debian:trixie-slim`: a debootstrap install without manuals and translations. */
async function bootstrap(root: string, image: string): Promise<void> {
  const release = /^debian:(\w+)-slim$/.exec(image)?.[1];
  if (release === undefined) throw new Error(`cannot build ${image} with debootstrap`);
  // Use the same package mirror as the host.
  const format = ["--format", "$(REPO_URI)", "Created-By: Packages", "Origin: Debian"];
  const [mirror = ""] = (await mustRun("apt-get", ["indextargets", ...format])).split("\n");
  await mustRun("debootstrap", ["--variant=minbase", release, root, mirror]);
  await mustRun("rm", [
    "-rf",
    ...["doc", "man", "locale", "info"].map((name) => `${root}/usr/share/${name}`),
  ]);
}

async function mustRun(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const options = { env: { ...process.env, ...env }, timeoutMs: 600_000 };
  const { code, stdout, stderr } = await runCommand(program, args, options);
  if (code === 0) return stdout;
  throw new Error(`${program} exited with ${code}:\n${(stdout + stderr).slice(-4000)}`);
}
