/** A release of the chart in an emulated cluster, and what its operator does with it. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { type Client, createClient } from "@kvorum/client";
import { makeTempDir } from "../../harness/cleanup.ts";
import { minimalEnv, runCommand, type RunResult } from "../../harness/run-command.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { findKubectl } from "../../soak/kube-apiserver.ts";
import type { EmulatedCluster } from "../kubelet/emulated-cluster.ts";
import type { PodRunner } from "../kubelet/pod-runner.ts";
import type { Metadata } from "../kubelet/pod-spec.ts";
import { chartDir, runHelm, toFlags } from "./helm.ts";

export const LONG_WAIT = { timeoutMs: 240_000, intervalMs: 500 };

type Values = Readonly<Record<string, unknown>>;

interface StatefulSet {
  readonly metadata: Metadata & { readonly generation: number };
  readonly spec: { readonly replicas: number };
  readonly status: Readonly<Record<string, number | undefined>>;
}

export class Release {
  readonly cluster: EmulatedCluster;
  readonly name: string;
  readonly namespace: string;
  /** The name of the voters' StatefulSet, and the base of all other names. */
  base = "";
  chart = chartDir;
  readonly #home = makeTempDir("kubectl");

  constructor(cluster: EmulatedCluster, name: string, namespace: string) {
    this.cluster = cluster;
    this.name = name;
    this.namespace = namespace;
  }

  path(resource: string, group = "api/v1"): string {
    return `/${group}/namespaces/${this.namespace}/${resource}`;
  }

  /** The namespace rejects pods that violate the restricted Pod Security Standard. */
  async createNamespace(): Promise<void> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const { api } = this.cluster;
    await api.call("POST", "/api/v1/namespaces", { metadata: { name: this.namespace, labels } });
    await waitFor(() => api.get(this.path("serviceaccounts/default")), "controllers", LONG_WAIT);
  }

  async createSecret(name: string, stringData: Readonly<Record<string, string>>): Promise<void> {
    await this.cluster.api.call("POST", this.path("secrets"), { metadata: { name }, stringData });
  }

  async secret(name: string): Promise<Record<string, string>> {
    return (await this.cluster.api.data(this.namespace, "secrets", name))!;
  }

  tryHelm(verb: string, ...args: string[]): Promise<RunResult> {
    const all = [verb, this.name, ...args, `--namespace=${this.namespace}`];
    return runHelm(all, this.cluster.api.kubeconfig);
  }

  async helm(verb: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.tryHelm(verb, ...args);
    assert.equal(code, 0, `helm ${verb}: ${stdout}${stderr}`);
    return stdout;
  }

  async install(values: Values = {}): Promise<void> {
    await this.helm("install", this.chart, ...toFlags(values));
    this.base = (await this.#statefulSets())[0]!.metadata.name;
    await this.settle();
  }

  /** The values that differ from the chart's defaults. */
  async values(): Promise<Values> {
    const args = ["get", "values", this.name, "--output=json", `--namespace=${this.namespace}`];
    return JSON.parse((await runHelm(args, this.cluster.api.kubeconfig)).stdout) as Values;
  }

  async kubectl(...args: string[]): Promise<string> {
    const all = [`--namespace=${this.namespace}`, ...args];
    const env = minimalEnv({ HOME: this.#home, KUBECONFIG: this.cluster.api.kubeconfig });
    const program = (await findKubectl())!;
    const { code, stdout, stderr } = await runCommand(program, all, { env, timeoutMs: 240_000 });
    assert.equal(code, 0, `kubectl ${args.join(" ")}: ${stderr}`);
    return stdout;
  }

  tryUpgrade(values: Values): Promise<RunResult> {
    return this.tryHelm("upgrade", this.chart, "--reuse-values", ...toFlags(values));
  }

  async upgrade(values: Values): Promise<void> {
    await this.helm("upgrade", this.chart, "--reuse-values", ...toFlags(values));
    await this.settle();
  }

  #statefulSets(): Promise<readonly StatefulSet[]> {
    return this.cluster.api.list(this.path("statefulsets", "apis/apps/v1"));
  }

  /** The members' pods, by name. */
  get pods(): PodRunner[] {
    return this.cluster.kubelet.pods
      .filter(({ pod }) => pod.metadata.namespace === this.namespace)
      .filter(({ pod }) => pod.metadata.labels?.["app.kubernetes.io/name"] === "kvorum")
      .toSorted((a, b) => a.pod.metadata.name.localeCompare(b.pod.metadata.name));
  }

  /** Waits until the rollout is complete, and the members are exactly the pods. */
  async settle(): Promise<void> {
    const isSettled = async (): Promise<boolean> => {
      const sets = await this.#statefulSets();
      for (const { metadata, spec, status } of sets) {
        assert.equal(status["observedGeneration"], metadata.generation);
        for (const count of ["replicas", "readyReplicas", "updatedReplicas"]) {
          assert.equal(status[count], spec.replicas, `${count} of ${metadata.name}`);
        }
      }
      const count = sets.reduce((sum, { spec }) => sum + spec.replicas, 0);
      return (
        this.pods.filter(({ isReady }) => isReady).length === count && this.pods.length === count
      );
    };
    await waitFor(isSettled, "the rollout", LONG_WAIT);
    const members = (await this.members()).map(({ name, isLearner }) => [name, isLearner === true]);
    const expected = this.pods.map(({ pod: { metadata } }) => [
      metadata.name,
      metadata.labels?.["app.kubernetes.io/component"] === "read-replica",
    ]);
    assert.ok(isDeepStrictEqual(members, expected), `the members are ${JSON.stringify(members)}`);
  }

  async members(): Promise<{ ID: number; name: string; isLearner?: boolean }[]> {
    const list = await waitFor(
      () => this.ctl("member", "list", "-w", "json"),
      "members",
      LONG_WAIT,
    );
    const { members } = JSON.parse(list) as { members: { ID: number; name: string }[] };
    return members.toSorted((a, b) => a.name.localeCompare(b.name));
  }

  /** Like `kubectl exec POD -- kvorumctl`. */
  async ctl(...args: string[]): Promise<string> {
    const options = { timeoutMs: 120_000 };
    const { code, stdout, stderr } = await this.pods[0]!.exec(["kvorumctl", ...args], options);
    assert.equal(code, 0, `kvorumctl ${args.join(" ")}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Deletes pods, and resolves once they are gone. */
  async deletePods(pods: readonly PodRunner[], { withVolumes = false } = {}): Promise<void> {
    const { api } = this.cluster;
    const names = pods.map(({ pod }) => pod.metadata.name);
    for (const name of withVolumes ? names : []) {
      await api.call("DELETE", this.path(`persistentvolumeclaims/data-${name}`));
    }
    // Pods that lose their volumes fail, so they do not wait for the quorum to spare them.
    const options = withVolumes && pods.length > 1 ? { gracePeriodSeconds: 1 } : undefined;
    await Promise.all(names.map((name) => api.call("DELETE", this.path(`pods/${name}`), options)));
    await waitFor(() => !this.pods.some((pod) => pods.includes(pod)), "the deletion", LONG_WAIT);
  }

  /** Connects to a Service, with the certificate in a Secret or else without TLS. */
  async connect(secret: string | undefined, service = this.base): Promise<Client> {
    const host = `${service}.${this.namespace}.svc.${this.cluster.domain}:2379`;
    const options = { commandTimeoutMs: 5000 };
    if (secret === undefined) return createClient({ ...options, endpoints: [`http://${host}`] });
    const files = await this.secret(secret);
    const [ca, cert, key] = ["ca.crt", "tls.crt", "tls.key"].map((name) =>
      Buffer.from(files[name]!),
    );
    return createClient({ ...options, endpoints: [`https://${host}`], tls: { ca, cert, key } });
  }
}
