/**
 * Runs containers without a container engine. Each has its own root file system, network namespace and PID
 * namespace, and can reach only the other containers. Requires root on Linux.
 */
import type { ChildProcess } from "node:child_process";
import { chownSync } from "node:fs";
import { get } from "node:http";
import { makeTempDir } from "../harness/cleanup.ts";
import {
  minimalEnv,
  runCommand,
  type RunOptions,
  type RunResult,
  startCommand,
} from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import type { ImageSettings } from "./dockerfile.ts";

/** These ranges are reserved for documentation and used by no real host. */
const NETWORKS = {
  4: { prefix: "192.0.2.", options: "/24" },
  6: { prefix: "2001:db8::", options: "/64 nodad" },
};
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
ip addr add $GATEWAY$ADDRESS_OPTIONS dev kvorum
ip link set kvorum up
echo "127.0.0.1 localhost" >/run/hosts
echo ready
exec sleep infinity
`;

/** Creates a network namespace on the bridge. As in Kubernetes, each one gets a new address. */
const CONNECT = `
set -eu
ip netns add "$NETNS"
ip link add "$NETNS" type veth peer name eth0 netns "$NETNS"
ip link set "$NETNS" master kvorum up
ip -n "$NETNS" link set lo up
ip -n "$NETNS" addr add $ADDRESS$ADDRESS_OPTIONS dev eth0
ip -n "$NETNS" link set eth0 up
ip -n "$NETNS" route add default via "$GATEWAY"
`;

const ADD_TO_HOSTS = `
(
  flock 9
  others=$(grep -v " $NAME " /run/hosts)
  printf '%s\\n' "$others" "$ADDRESS $NAME" >/run/hosts
) 9>/run/hosts.lock
`;

const ENTER = `
exec \${NETNS:+ip netns exec "$NETNS"} unshare --mount --pid --uts --ipc --fork --kill-child bash --norc -c "$INSIDE" container "$@"
`;

const INSIDE = `
set -eu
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
while read -r from to mode; do
  [ -n "$from" ] || continue
  if [ -d "$from" ]; then mkdir -p "./$to"; else mkdir -p "./$(dirname "$to")"; touch "./$to"; fi
  mount --bind -o "$mode" "$from" "./$to"
done <<<"$MOUNTS"
mkdir -p "./$WORKDIR"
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
  readonly env?: Readonly<Record<string, string>>;
  /** See `commandLine` for how `entrypoint` and `command` combine with those of the image. */
  readonly entrypoint?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly user?: string;
  /** Host directories and files, keyed by their mount path in the container. */
  readonly volumes: Readonly<Record<string, string>>;
  /** The mount paths in `volumes` that are read-only. */
  readonly readOnlyPaths?: readonly string[];
  readonly isReadOnly?: boolean;
  /** By default, the container gets a network namespace of its own, and an entry in every /etc/hosts. */
  readonly network?: Network;
}

/** A network namespace that outlives its containers, like that of a pod. */
export interface Network {
  /** Empty for the namespace of the bridge, which is the "host network". */
  readonly namespace: string;
  readonly address: string;
}

export interface HostOptions {
  readonly family?: 4 | 6;
  /** Puts the bridge in the network namespace of this process, which must be a private one. */
  readonly sharesNetwork?: boolean;
}

/**
 * Follows `merge` in moby's daemon/commit.go: an empty command counts as unset, and only a non-empty
 * entrypoint discards the image's command.
 */
function commandLine(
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

function networkEnv({ family = 4 }: HostOptions, network?: Network): NodeJS.ProcessEnv {
  const { prefix, options } = NETWORKS[family];
  return minimalEnv({
    ADDRESS: network?.address,
    ADDRESS_OPTIONS: options,
    GATEWAY: `${prefix}1`,
    NETNS: network?.namespace,
  });
}

export class ContainerHost {
  readonly #process: ChildProcess;
  /** The init process of the PID namespace. When it exits, all containers are killed, whatever their user. */
  readonly #initPid: number;
  readonly #image: Image;
  readonly #options: HostOptions;
  #started = 0;
  #networks = 0;

  private constructor(process: ChildProcess, initPid: number, image: Image, options: HostOptions) {
    this.#process = process;
    this.#initPid = initPid;
    this.#image = image;
    this.#options = options;
  }

  static async start(image: Image, options: HostOptions = {}): Promise<ContainerHost> {
    const namespaces = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    if (options.sharesNetwork !== true) namespaces.push("--net");
    const child = startCommand("unshare", [...namespaces, "bash", "--norc", "-c", NETWORK_SETUP], {
      env: networkEnv(options),
    });
    const output = captureOutput(child);
    await waitFor(() => output().includes("ready"), "the container network");
    return new ContainerHost(child, await onlyChildOf(child.pid!), image, options);
  }

  get hostNetwork(): Network {
    return { namespace: "", address: `${NETWORKS[this.#options.family ?? 4].prefix}1` };
  }

  #allocateNetwork(): Network {
    const number = FIRST_HOST + this.#networks++;
    const address = `${NETWORKS[this.#options.family ?? 4].prefix}${number}`;
    return { namespace: `c${number}`, address };
  }

  async createNetwork(): Promise<Network> {
    const network = this.#allocateNetwork();
    await this.#runScript(CONNECT, network);
    return network;
  }

  /** Packets for its address are dropped from now on. */
  async removeNetwork(network: Network): Promise<void> {
    await this.#runScript('ip link delete "$NETNS" && ip netns delete "$NETNS"', network);
  }

  /** Returns the path by which this process can enter the network namespace. */
  namespacePath({ namespace }: Network): string {
    const init = `/proc/${this.#initPid}`;
    return namespace === "" ? `${init}/ns/net` : `${init}/root/run/netns/${namespace}`;
  }

  #nsenterArgs(script: string): string[] {
    const namespaces = ["--mount", "--net", "--pid"];
    return ["-t", String(this.#initPid), ...namespaces, "bash", "--norc", "-c", script];
  }

  async #runScript(script: string, network: Network): Promise<void> {
    const env = networkEnv(this.#options, network);
    const { code, stderr } = await runCommand("nsenter", this.#nsenterArgs(script), { env });
    if (code !== 0) throw new Error(`cannot set up ${network.address}: ${stderr}`);
  }

  run(options: ContainerOptions): Container {
    const { settings, root, mounts } = this.#image;
    const network = options.network ?? this.#allocateNetwork();
    const script = options.network === undefined ? CONNECT + ADD_TO_HOSTS + ENTER : ENTER;
    const user = options.user ?? settings.user;
    const allMounts = Object.entries({ ...mounts, ...options.volumes }).map(
      ([to, from]) => `${from} ${to} ${options.readOnlyPaths?.includes(to) === true ? "ro" : "rw"}`,
    );
    const variables = Object.entries({ ...settings.env, ...options.env });
    const env = [
      ...["/usr/bin/env", "-i", "-C", settings.workdir],
      ...variables.map(([name, value]) => `${name}=${value}`),
    ];
    const argv = [...env, ...commandLine(settings, options)];
    const child = startCommand("nsenter", [...this.#nsenterArgs(script), "container", ...argv], {
      env: {
        ...networkEnv(this.#options, network),
        INDEX: String(this.#started++),
        INSIDE,
        ROOT: root,
        MOUNTS: allMounts.join("\n"),
        NAME: options.name,
        READ_ONLY: options.isReadOnly === true ? "yes" : "",
        USER: user,
        WORKDIR: settings.workdir,
      },
    });
    return new Container({ name: options.name, address: network.address, child, user, env });
  }

  /** Returns the HTTP status of a request from outside the containers, or 0 if there is no response in time. */
  async httpStatus(url: string, timeoutMs: number, from = this.hostNetwork): Promise<number> {
    if (this.#options.sharesNetwork === true && from.namespace === "") {
      return new Promise((resolve) => {
        const options = { agent: false, signal: AbortSignal.timeout(timeoutMs) };
        const request = get(url, options, (response) => resolve(response.resume().statusCode!));
        request.on("error", () => resolve(0));
      });
    }
    const fetchCode = `fetch(${JSON.stringify(url)}, { signal: AbortSignal.timeout(${timeoutMs}) })`;
    const script = `${fetchCode}.then((a) => a.status, () => 0).then(console.log)`;
    const nsenterArgs = [`--net=${this.namespacePath(from)}`, process.execPath, "-e", script];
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
  /** Resolves to the exit code, or to null if a signal killed the container. */
  readonly exited: Promise<number | null>;
  readonly #parts: ContainerState;

  constructor(parts: ContainerState) {
    this.name = parts.name;
    this.address = parts.address;
    this.log = captureOutput(parts.child);
    this.exited = new Promise((resolve) => parts.child.once("close", resolve));
    this.#parts = parts;
  }

  /** Returns the host PID of the container's init process, which is nsenter's grandchild via unshare. */
  #initPid(): Promise<number> {
    const { child } = this.#parts;
    return waitFor(async () => {
      if (child.exitCode !== null || child.signalCode !== null) {
        throw new PermanentError(`${this.name} has exited:\n${this.log()}`);
      }
      return onlyChildOf(await onlyChildOf(child.pid!));
    }, `container ${this.name} to start`);
  }

  /** Runs a command in the container as its user. */
  async exec(command: readonly string[], options: RunOptions = {}): Promise<RunResult> {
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
    return runCommand("nsenter", nsenterArgs, options);
  }

  /** Signals the init process and resolves to its exit code. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    process.kill(await this.#initPid(), signal);
    return this.exited;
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
