/** A control plane node without a kubelet: a directory as its root file system, and a network namespace. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { makeTempDir } from "../../harness/cleanup.ts";
import { runCommand, type RunResult, startCommand } from "../../harness/run-command.ts";
import { PermanentError, waitFor } from "../../harness/wait-for.ts";
import type { ContainerHost, Network } from "../containers.ts";
import { PodRunner } from "../kubelet/pod-runner.ts";
import type { Pod } from "../kubelet/pod-spec.ts";
import type { Programs } from "./programs.ts";

export const LONG_WAIT = { timeoutMs: 120_000, intervalMs: 500 };
const PKI = "/etc/kubernetes/pki";
const API_VERSION = "kubeadm.k8s.io/v1beta4";

/** The files that `kubeadm join --control-plane` downloads from the cluster. */
const SHARED_FILES = [
  ...["ca", "front-proxy-ca", "etcd/ca"].flatMap((name) => [`${name}.crt`, `${name}.key`]),
  ...["sa.key", "sa.pub"],
].map((name) => join(PKI, name));

/** The etcdctl command line of Kubernetes' manual, for use in the etcd pod. */
export const ETCDCTL = [
  "etcdctl",
  "--endpoints=https://127.0.0.1:2379",
  `--cacert=${PKI}/etcd/ca.crt`,
  `--cert=${PKI}/etcd/healthcheck-client.crt`,
  `--key=${PKI}/etcd/healthcheck-client.key`,
];

export function outputOf({ code, stdout, stderr }: RunResult): string {
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

type Component = "kube-apiserver" | "kube-controller-manager";

export class ControlPlaneNode {
  readonly name: string;
  readonly network: Network;
  readonly root = makeTempDir("node");
  readonly #host: ContainerHost;
  readonly #programs: Programs;
  readonly #components = new Map<Component, ChildProcess>();
  #log = "";
  #etcd: PodRunner | undefined;

  constructor(host: ContainerHost, programs: Programs, name: string, network: Network) {
    this.#host = host;
    this.#programs = programs;
    this.name = name;
    this.network = network;
  }

  get etcd(): PodRunner {
    assert.ok(this.#etcd !== undefined, `${this.name} has no etcd pod`);
    return this.#etcd;
  }

  #inNetwork(program: string, args: readonly string[]): string[] {
    return [`--net=${this.#host.namespacePath(this.network)}`, this.#programs(program), ...args];
  }

  /** Runs a phase with the configuration of `init` or `join`. kubeadm confines itself to the node's root. */
  async kubeadm(phase: string): Promise<string> {
    const args = [...phase.split(" "), "--config=/kubeadm.yaml", `--rootfs=${this.root}`];
    return outputOf(await runCommand("nsenter", this.#inNetwork("kubeadm", args), LONG_WAIT));
  }

  #configure(...documents: readonly object[]): void {
    const texts = documents.map((each) => JSON.stringify({ apiVersion: API_VERSION, ...each }));
    writeFileSync(join(this.root, "kubeadm.yaml"), texts.join("\n---\n"));
  }

  /** Naming a socket keeps kubeadm from looking for a container runtime. */
  get #registration(): object {
    return { name: this.name, criSocket: "unix:///no-runtime.sock" };
  }

  /** Generates the certificates, kubeconfigs and manifests of a first node. */
  async init(etcd: object): Promise<void> {
    const advertiseAddress = this.network.address;
    const kubernetesVersion = outputOf(
      await runCommand(this.#programs("kubeadm"), ["version", "-o", "short"]),
    ).trim();
    this.#configure(
      {
        kind: "InitConfiguration",
        localAPIEndpoint: { advertiseAddress },
        nodeRegistration: this.#registration,
      },
      {
        kind: "ClusterConfiguration",
        kubernetesVersion,
        controlPlaneEndpoint: advertiseAddress,
        etcd,
      },
    );
    for (const phase of ["certs all", "kubeconfig all", "etcd local", "control-plane all"]) {
      await this.kubeadm(`init phase ${phase}`);
    }
  }

  /** kubeadm adds a learner, writes the manifest, and promotes the learner once its pod has caught up. */
  async join(first: ControlPlaneNode): Promise<void> {
    const kubeConfigPath = "/etc/kubernetes/admin.conf";
    for (const file of [...SHARED_FILES, kubeConfigPath]) {
      cpSync(join(first.root, file), join(this.root, file));
    }
    this.#configure({
      kind: "JoinConfiguration",
      discovery: { file: { kubeConfigPath } },
      controlPlane: { localAPIEndpoint: { advertiseAddress: this.network.address } },
      nodeRegistration: this.#registration,
    });
    await this.kubeadm("join phase control-plane-prepare certs");
    await Promise.all([this.kubeadm("join phase etcd-join"), this.startEtcd()]);
  }

  #manifestPath(component: string): string {
    return join(this.root, "etc/kubernetes/manifests", `${component}.yaml`);
  }

  #readManifest(component: string): Pod {
    return parse(readFileSync(this.#manifestPath(component), "utf8")) as Pod;
  }

  /** Runs the static pod as soon as kubeadm has written it, and waits until its probes pass. */
  async startEtcd(): Promise<void> {
    const isWritten = (): boolean =>
      existsSync(this.#manifestPath("etcd")) && this.#readManifest("etcd") !== null;
    await waitFor(isWritten, `the etcd manifest of ${this.name}`, LONG_WAIT);
    const pod = new PodRunner(this.#host, this.#readManifest("etcd"), this.network, {
      hostPath: (path) => join(this.root, path),
    });
    this.#etcd = pod;
    await waitFor(() => pod.isReady, `etcd on ${this.name} to be ready`, LONG_WAIT).catch(
      (error: unknown) => assert.fail(`${String(error)}\n${pod.log().slice(-4000)}`),
    );
  }

  /** kubeadm finds the members through the annotations of the mirror pods, which a kubelet would create. */
  async createMirrorPod(node: ControlPlaneNode): Promise<void> {
    const { metadata, spec, ...rest } = node.etcd.pod;
    const { annotations } = metadata as { annotations?: object };
    const mirror = {
      ...rest,
      metadata: {
        ...metadata,
        name: `etcd-${node.name}`,
        annotations: { ...annotations, "kubernetes.io/config.mirror": node.name },
      },
      spec: { ...spec, nodeName: node.name },
    };
    await this.kubectl("create -f -", mirror);
  }

  /** Runs the manifest's command line with the host's program, in the node's network. */
  start(component: Component): void {
    const [, ...flags] = this.#readManifest(component).spec.containers[0]!.command!;
    const args = flags.map((flag) => flag.replace("=/etc/", `=${this.root}/etc/`));
    if (component === "kube-controller-manager") {
      // It would otherwise create a directory on the host, and wait for its own lease after a restart.
      args.push(`--flex-volume-plugin-dir=${this.root}/flex`, "--leader-elect=false");
    }
    const child = startCommand("nsenter", this.#inNetwork(component, args));
    child.stderr!.on("data", (chunk) => (this.#log = `${this.#log}${chunk}`.slice(-4000)));
    this.#components.set(component, child);
  }

  async stop(component: Component): Promise<void> {
    const child = this.#components.get(component);
    this.#components.delete(component);
    if (child?.kill("SIGKILL") === true) await once(child, "exit");
  }

  async startApiServer(): Promise<void> {
    this.start("kube-apiserver");
    const isReady = (): Promise<string> => {
      if (this.#components.get("kube-apiserver")!.exitCode === null) {
        return this.kubectl("get --raw /readyz");
      }
      throw new PermanentError(`kube-apiserver has exited:\n${this.#log}`);
    };
    await waitFor(isReady, "kube-apiserver to be ready", LONG_WAIT);
  }

  async kubectl(command: string, input?: object): Promise<string> {
    const kubeconfig = `--kubeconfig=${this.root}/etc/kubernetes/super-admin.conf`;
    const args = [kubeconfig, `--cache-dir=${this.root}/cache`, ...command.split(" ")];
    const options = { input: JSON.stringify(input) ?? "", timeoutMs: LONG_WAIT.timeoutMs };
    return outputOf(await runCommand("nsenter", this.#inNetwork("kubectl", args), options));
  }

  async etcdctl(command: string): Promise<string> {
    return outputOf(await this.etcd.exec([...ETCDCTL, ...command.split(" ")]));
  }

  async dispose(): Promise<void> {
    for (const component of this.#components.keys()) await this.stop(component);
    await this.#etcd?.terminate(0);
  }
}
