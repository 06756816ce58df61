/** Emulates the kubelets of several nodes and a volume provisioner: runs the scheduled pods, and reports their status. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { type ContainerHost, type Network, newVolume } from "../containers.ts";
import type { ControlPlane } from "./control-plane.ts";
import { PodRunner } from "./pod-runner.ts";
import type { Metadata, Pod } from "./pod-spec.ts";

interface Claim {
  readonly metadata: Metadata;
  readonly spec: {
    readonly accessModes: readonly string[];
    readonly resources: { requests: object };
  };
}

export interface KubeletOptions {
  readonly domain: string;
  /** Runs before the first container in a new network namespace. */
  readonly prepareNetwork: (network: Network) => Promise<void>;
}

const pathOf = ({ metadata }: Pod): string =>
  `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`;

function statusOf({ pod, phase, isReady, network, exitCodes }: PodRunner): object {
  const { name, image } = pod.spec.containers[0]!;
  const terminated = { terminated: { exitCode: exitCodes.at(-1) } };
  const states = {
    Pending: { waiting: { reason: "ContainerCreating" } },
    Running: { running: {} },
    Succeeded: terminated,
    Failed: terminated,
  };
  const restartCount = phase === "Running" ? exitCodes.length : 0;
  return {
    phase,
    podIP: network.address,
    podIPs: [{ ip: network.address }],
    conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
    containerStatuses: [
      { name, image, imageID: image, ready: isReady, restartCount, state: states[phase] },
    ],
  };
}

export class Kubelet {
  /** Every pod that has run, oldest first. */
  readonly history: PodRunner[] = [];
  readonly #api: ControlPlane;
  readonly #host: ContainerHost;
  readonly #options: KubeletOptions;
  /** The following are keyed by the UID of the pod or the claim. */
  readonly #runners = new Map<string, PodRunner>();
  readonly #reported = new Map<string, string>();
  readonly #deletions = new Set<string>();
  readonly #volumes = new Map<string, string>();
  readonly #rebooting = new Set<string>();

  constructor(api: ControlPlane, host: ContainerHost, options: KubeletOptions) {
    this.#api = api;
    this.#host = host;
    this.#options = options;
  }

  /** The pods that exist now. */
  get pods(): PodRunner[] {
    return [...this.#runners.values()];
  }

  async addNode(name: string, zone: string | undefined): Promise<void> {
    const labels = { "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone };
    const capacity = { cpu: "64", memory: "256Gi", pods: "110" };
    const status = {
      capacity,
      allocatable: capacity,
      conditions: [{ type: "Ready", status: "True" }],
    };
    await this.#api.call("POST", "/api/v1/nodes", { metadata: { name, labels }, status });
  }

  async sync(): Promise<void> {
    for (const claim of await this.#api.list<Claim>("/api/v1/persistentvolumeclaims")) {
      await this.#provision(claim);
    }
    const pods = await this.#api.list<Pod>("/api/v1/pods?fieldSelector=spec.nodeName!=");
    for (const [uid, runner] of this.#runners) {
      if (!pods.some(({ metadata }) => metadata.uid === uid)) void this.#delete(runner.pod);
    }
    for (const pod of pods) {
      const uid = pod.metadata.uid!;
      if (pod.metadata.deletionTimestamp !== undefined) void this.#delete(pod);
      else if (!this.#runners.has(uid)) this.#run(pod, await this.#createNetwork());
      if (!this.#rebooting.has(uid)) await this.#report(uid);
    }
  }

  /** Kills the pods, and starts each again at the address of the next, as after a power failure. */
  async rebootWithSwappedAddresses(runners: readonly PodRunner[]): Promise<void> {
    for (const { pod } of runners) this.#rebooting.add(pod.metadata.uid!);
    await Promise.all(runners.map((runner) => runner.terminate(0)));
    for (const [index, { pod }] of runners.entries()) {
      this.#run(pod, runners[(index + 1) % runners.length]!.network);
    }
    this.#rebooting.clear();
  }

  async #createNetwork(): Promise<Network> {
    const network = await this.#host.createNetwork();
    await this.#options.prepareNetwork(network);
    return network;
  }

  async #provision({ metadata: { name, namespace, uid = "" }, spec }: Claim): Promise<void> {
    if (this.#volumes.has(uid)) return;
    const path = newVolume("0:0");
    await this.#api.call("POST", "/api/v1/persistentvolumes", {
      metadata: { name: uid },
      spec: {
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        claimRef: { name, namespace, uid },
        hostPath: { path },
      },
    });
    this.#volumes.set(uid, path);
  }

  #run(pod: Pod, network: Network): void {
    const { namespace = "", uid = "" } = pod.metadata;
    const { domain } = this.#options;
    const resolvConf = join(makeTempDir("pod"), "resolv.conf");
    const search = `search ${namespace}.svc.${domain} svc.${domain} ${domain}`;
    const server = `nameserver ${this.#host.hostNetwork.address}`;
    writeFileSync(resolvConf, `${search}\n${server}\noptions ndots:5\n`, { mode: 0o644 });
    const runner = new PodRunner(this.#host, pod, network, {
      resolvConf,
      data: (kind, name) => this.#api.data(namespace, kind, name),
      claim: async (name) => {
        const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`;
        return this.#volumes.get((await this.#api.get<Claim>(path))!.metadata.uid!)!;
      },
    });
    this.#runners.set(uid, runner);
    this.history.push(runner);
  }

  async #report(uid: string): Promise<void> {
    const runner = this.#runners.get(uid);
    if (runner === undefined) return;
    const status = statusOf(runner);
    if (this.#reported.get(uid) === JSON.stringify(status)) return;
    await this.#api.call("PATCH", `${pathOf(runner.pod)}/status`, { metadata: { uid }, status });
    this.#reported.set(uid, JSON.stringify(status));
  }

  async #delete(pod: Pod): Promise<void> {
    const { uid = "", deletionGracePeriodSeconds = 0 } = pod.metadata;
    // SyncTerminatingPod discards its context, so a second deletion with a shorter grace period does not end a hook.
    if (this.#deletions.has(uid)) return;
    this.#deletions.add(uid);
    const runner = this.#runners.get(uid);
    if (runner !== undefined) {
      await runner.terminate(deletionGracePeriodSeconds);
      await this.#host.removeNetwork(runner.network);
      await this.#report(uid).catch(() => undefined);
      this.#runners.delete(uid);
    }
    // These requests fail if the pod was deleted by force, and another has its name.
    const options = { gracePeriodSeconds: 0, preconditions: { uid } };
    await this.#api.call("DELETE", pathOf(pod), options).catch(() => undefined);
  }
}
