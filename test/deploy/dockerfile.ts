/** Executes deploy/Dockerfile without Docker, in a Debian root created by debootstrap. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../harness/run-command.ts";

export const deployDir = join(import.meta.dirname, "../../deploy");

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

/** Returns the packages that the build instructions in the Dockerfile's header install beside the tarball. */
export function namedPackages(): string[] {
  const text = readFileSync(join(deployDir, "Dockerfile"), "utf8");
  return text.replace("$(node -p process.arch)", process.arch).match(/@harperfast\S+@\S+/g) ?? [];
}

function parseList(text: string): string[] {
  return JSON.parse(text) as string[];
}

export function imageSettings(): ImageSettings {
  const last = new Map(readInstructions().map(({ name, text }) => [name, text]));
  const env = readInstructions().filter(({ name }) => name === "ENV");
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
    volumes: readInstructions().flatMap(({ name, text }) => (name === "VOLUME" ? [text] : [])),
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

/** Like Docker, mounts devices, resolv.conf and /proc for the duration of the build. */
const BUILD = `
set -eu
mount --make-rprivate /
for device in null zero random urandom; do
  touch "$ROOT/dev/$device"
  mount --bind "/dev/$device" "$ROOT/dev/$device"
done
mount -t proc proc "$ROOT/proc"
mount --bind /etc/resolv.conf "$ROOT/etc/resolv.conf"
run() { chroot "$ROOT" /usr/bin/env -i PATH="${PATH}" DEBIAN_FRONTEND=noninteractive /bin/sh -c "$1"; }
`;

/** Builds the image's file system in `root`. `context` is the build context directory. */
export async function buildImage(root: string, context: string): Promise<void> {
  const steps: string[] = [];
  for (const { name, text } of readInstructions()) {
    if (name === "FROM") await bootstrap(root, text);
    else if (name === "RUN") steps.push(`run ${quote(text)}`);
    else if (name === "WORKDIR") steps.push(`mkdir -p "$ROOT"${quote(text)}`);
    else if (name === "COPY") {
      const [from = "", to = ""] = text.split(/\s+/);
      steps.push(`mkdir -p "$ROOT"${quote(to)}`);
      steps.push(`cp -a --no-preserve=ownership "$CONTEXT"/${quote(from)}/. "$ROOT"${quote(to)}/`);
    } else if (!METADATA_INSTRUCTIONS.has(name)) {
      throw new Error(`unsupported Dockerfile instruction: ${name} ${text}`);
    }
  }
  const namespaces = ["--mount", "--pid", "--fork", "--kill-child"];
  await mustRun("unshare", [...namespaces, "bash", "-c", BUILD + steps.join("\n")], {
    ROOT: root,
    CONTEXT: context,
  });
}

const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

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
