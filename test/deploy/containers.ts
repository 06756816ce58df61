/**
 * Runs containers without a container engine. Each has its own root file system, network namespace and PID
 * namespace, and can reach only the other containers. Requires root on Linux.
 */
import type { ChildProcess } from "node:child_process";
import { chownSync } from "node:fs";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, runCommand, type RunResult, startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import type { ImageSettings } from "./dockerfile.ts";

/** TEST-NET-1, which is reserved for documentation and used by no real host. */
const NETWORK = "192.0.2";
const FIRST_HOST = 10;

/** Returns why this host cannot run containers, or undefined if it can. */
export async function containerSkipReason(): Promise<string | undefined> {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "needs root on Linux";
  const probe = "ip link add kvorum type bridge && mount -t tmpfs tmpfs /run";
  const { code } = await runCommand("unshare", ["--mount", "--net", "bash", "--norc", "-c", probe]);
  return code === 0 ? undefined : "cannot create namespaces or bridges on this host";
}

const NETWORK_SETUP = `
set -eu
mount -t tmpfs tmpfs /run
ip link set lo up
ip link add kvorum type bridge
ip addr add ${NETWORK}.1/24 dev kvorum
ip link set kvorum up
echo "127.0.0.1 localhost" >/run/hosts
echo ready
exec sleep infinity
`;

/** Connects a container to the network. As in Kubernetes, a restarted container gets a new address. */
const HOST_SIDE_SETUP = `
set -eu
ip netns add "c$INDEX"
ip link add "c$INDEX" type veth peer name eth0 netns "c$INDEX"
ip link set "c$INDEX" master kvorum up
(
  flock 9
  others=$(grep -v " $NAME " /run/hosts)
  printf '%s\\n' "$others" "$ADDRESS $NAME $ALIASES" >/run/hosts
) 9>/run/hosts.lock
exec ip netns exec "c$INDEX" unshare --mount --pid --uts --ipc --fork --kill-child bash --norc -c "$INSIDE" container "$@"
`;

const INSIDE = `
set -eu
ip link set lo up
ip addr add "$ADDRESS/24" dev eth0
ip link set eth0 up
hostname "$NAME"
place=/run/c$INDEX
mkdir "$place"
mount -t tmpfs tmpfs "$place"
mkdir "$place/upper" "$place/work" "$place/root"
mount -t overlay overlay -o "lowerdir=$ROOT,upperdir=$place/upper,workdir=$place/work" "$place/root"
cd "$place/root"
mount -t proc proc proc
mount -t tmpfs tmpfs dev
for device in null zero random urandom; do
  touch "dev/$device"
  mount --bind "/dev/$device" "dev/$device"
done
# Names that are not there are refused at once, as a cluster's DNS does it.
rm -f etc/hosts etc/resolv.conf
touch etc/hosts etc/resolv.conf
mount --bind /run/hosts etc/hosts
while read -r from to; do
  [ -n "$from" ] || continue
  mkdir -p "./$to"
  mount --bind "$from" "./$to"
done <<<"$MOUNTS"
[ -z "$READ_ONLY" ] || mount -o remount,bind,ro .
exec chroot --userspec="$USER" --groups= . "$@"
`;

/** A container's root file system and image settings. */
export interface Image {
  readonly root: string;
  readonly settings: ImageSettings;
  /** Host directories that are mounted in every container. */
  readonly mounts: Readonly<Record<string, string>>;
}

export interface ContainerOptions {
  readonly name: string;
  /** Additional host names by which other containers can reach this one. */
  readonly aliases?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** See `commandLine` for how `entrypoint` and `command` combine with those of the image. */
  readonly entrypoint?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly user?: string;
  /** Host directories, keyed by their mount path in the container. */
  readonly volumes: Readonly<Record<string, string>>;
  readonly isReadOnly?: boolean;
}

/**
 * Follows `merge` in moby's daemon/commit.go: an empty command counts as unset, and only a non-empty
 * entrypoint discards the image's command.
 */
export function commandLine(
  image: Pick<ImageSettings, "entrypoint" | "command">,
  { entrypoint, command = [] }: Pick<ContainerOptions, "entrypoint" | "command">,
): string[] {
  const inheritsCommand = command.length === 0 && (entrypoint ?? []).length === 0;
  return [...(entrypoint ?? image.entrypoint), ...(inheritsCommand ? image.command : command)];
}

/** Creates an empty volume that the image's user can write to. */
export function newVolume(user: string): string {
  const dir = makeTempDir("volume");
  const [uid = 0, gid = 0] = user.split(":").map(Number);
  chownSync(dir, uid, gid);
  return dir;
}

export class ContainerHost {
  readonly #process: ChildProcess;
  /** The init process of the PID namespace. When it exits, all containers are killed, whatever their user. */
  readonly #initPid: number;
  readonly #image: Image;
  #started = 0;

  private constructor(process: ChildProcess, initPid: number, image: Image) {
    this.#process = process;
    this.#initPid = initPid;
    this.#image = image;
  }

  static async start(image: Image): Promise<ContainerHost> {
    const namespaces = ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
    const child = startCommand("unshare", [...namespaces, "bash", "--norc", "-c", NETWORK_SETUP]);
    const output = captureOutput(child);
    await waitFor(() => output().includes("ready"), "the container network");
    return new ContainerHost(child, await onlyChildOf(child.pid!), image);
  }

  run(options: ContainerOptions): Container {
    const { settings, root, mounts } = this.#image;
    const index = this.#started++;
    const address = `${NETWORK}.${FIRST_HOST + index}`;
    const user = options.user ?? settings.user;
    const allMounts = Object.entries({ ...mounts, ...options.volumes });
    const variables = Object.entries({ ...settings.env, ...options.env });
    const env = [
      ...["/usr/bin/env", "-i", "-C", settings.workdir],
      ...variables.map(([name, value]) => `${name}=${value}`),
    ];
    const argv = [...env, ...commandLine(settings, options)];
    const nsenterArgs = ["-t", String(this.#initPid), "--mount", "--net", "--pid"];
    const child = startCommand(
      "nsenter",
      [...nsenterArgs, "bash", "--norc", "-c", HOST_SIDE_SETUP, "container", ...argv],
      {
        env: minimalEnv({
          ADDRESS: address,
          ALIASES: (options.aliases ?? []).join(" "),
          INDEX: String(index),
          INSIDE,
          ROOT: root,
          MOUNTS: allMounts.map(([to, from]) => `${from} ${to}`).join("\n"),
          NAME: options.name,
          READ_ONLY: options.isReadOnly === true ? "yes" : "",
          USER: user,
        }),
      },
    );
    return new Container({ name: options.name, address, child, user, env });
  }

  /** Returns the HTTP status of a request from outside the containers, or 0 if there is no response in time. */
  async httpStatus(url: string, timeoutMs: number): Promise<number> {
    const fetchCode = `fetch(${JSON.stringify(url)}, { signal: AbortSignal.timeout(${timeoutMs}) })`;
    const script = `${fetchCode}.then((a) => a.status, () => 0).then(console.log)`;
    const nsenterArgs = ["-t", String(this.#initPid), "--net", process.execPath, "-e", script];
    return Number((await runCommand("nsenter", nsenterArgs)).stdout);
  }

  kill(): void {
    this.#process.kill("SIGKILL");
  }
}

interface ContainerState {
  readonly name: string;
  readonly address: string;
  readonly child: ChildProcess;
  readonly user: string;
  readonly env: readonly string[];
}

export class Container {
  readonly name: string;
  readonly address: string;
  readonly log: () => string;
  readonly #parts: ContainerState;

  constructor(parts: ContainerState) {
    this.name = parts.name;
    this.address = parts.address;
    this.log = captureOutput(parts.child);
    this.#parts = parts;
  }

  /** Returns the host PID of the container's init process, which is nsenter's grandchild via unshare. */
  #initPid(): Promise<number> {
    const { child } = this.#parts;
    return waitFor(async () => {
      if (child.exitCode !== null) {
        throw new PermanentError(`${this.name} has exited:\n${this.log()}`);
      }
      return onlyChildOf(await onlyChildOf(child.pid!));
    }, `container ${this.name} to start`);
  }

  /** Runs a command in the container as its user. */
  async exec(command: readonly string[]): Promise<RunResult> {
    const [uid = "0", gid = "0"] = this.#parts.user.split(":");
    const namespaces = [
      "--mount",
      "--net",
      "--pid",
      "--uts",
      "--root",
      "--setuid",
      uid,
      "--setgid",
      gid,
    ];
    const nsenterArgs = [
      "-t",
      String(await this.#initPid()),
      ...namespaces,
      ...this.#parts.env,
      ...command,
    ];
    return runCommand("nsenter", nsenterArgs);
  }

  /** Sends SIGTERM to the init process and resolves to its exit code. */
  async stop(): Promise<number | null> {
    const { child } = this.#parts;
    const exited = new Promise<number | null>((resolve) => child.once("exit", resolve));
    process.kill(await this.#initPid(), "SIGTERM");
    return exited;
  }
}

/** Returns the PID of a process's only child. Rejects if it has none. */
async function onlyChildOf(pid: number): Promise<number> {
  const { stdout } = await runCommand("ps", ["-o", "pid=", "--ppid", String(pid)]);
  const child = Number(stdout.trim());
  if (!(child > 0)) throw new Error(`process ${pid} does not have exactly one child: ${stdout}`);
  return child;
}

/** Returns a function that returns the process's output so far. */
function captureOutput(child: ChildProcess): () => string {
  let text = "";
  for (const output of [child.stdout, child.stderr]) {
    output?.on("data", (chunk: Buffer) => (text += chunk.toString()));
  }
  return () => text;
}
