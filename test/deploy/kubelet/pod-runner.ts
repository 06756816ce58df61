/** Runs a pod with one container as the kubelet would: volumes, environment, probes, restarts and termination. */
import assert from "node:assert/strict";
import { isIPv6 } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import type { RunOptions, RunResult } from "../../harness/run-command.ts";
import type { Container, ContainerHost, Network } from "../containers.ts";
import { expand, resolveEnv } from "./pod-env.ts";
import type { ContainerSpec, Pod, PodResources, Probe } from "./pod-spec.ts";
import { PodVolumes } from "./pod-volumes.ts";

/** The kubelet's backoff starts at ten seconds, which would only make tests slower. */
const RETRY_MS = 1000;
const VOLUME_SYNC_MS = 5000;
const GRACE_SECONDS = 30;
/** The kubelet leaves this long between SIGTERM and SIGKILL, even if the hook has used up the grace period. */
const GRACE_MS_MIN = 2000;

/** Resolves to false if the signal cuts the pause short. */
const sleep = (ms: number, signal: AbortSignal): Promise<boolean> =>
  pause(ms, true, { signal, ref: false }).catch(() => false);

export class PodRunner {
  readonly pod: Pod;
  readonly network: Network;
  phase: "Pending" | "Running" | "Succeeded" | "Failed" = "Pending";
  isReady = false;
  /** While true, the container does not start again, as in a crash loop. */
  isBroken = false;
  /** The exit codes of the container's finished runs. */
  readonly exitCodes: number[] = [];
  readonly #host: ContainerHost;
  readonly #resources: PodResources;
  readonly #spec: ContainerSpec;
  readonly #volumes: PodVolumes;
  readonly #containers: Container[] = [];
  readonly #terminating = new AbortController();
  readonly #finished: Promise<void>;
  #waitingFor = "";

  /** Starts the pod. For `hostNetwork: true`, pass `host.hostNetwork`. */
  constructor(host: ContainerHost, pod: Pod, network: Network, resources: PodResources) {
    assert.equal(pod.spec.containers.length, 1, "only pods with one container are emulated");
    this.pod = pod;
    this.network = network;
    this.#host = host;
    this.#resources = resources;
    this.#spec = pod.spec.containers[0]!;
    this.#volumes = new PodVolumes(pod, resources);
    this.#finished = this.#run();
  }

  /** The output of all runs of the container, and the reason why it cannot start. */
  log(): string {
    return this.#containers.map(({ log }) => log()).join("") + this.#waitingFor;
  }

  exec(command: readonly string[], options?: RunOptions): Promise<RunResult> {
    const container = this.#containers.at(-1);
    assert.ok(container !== undefined, `${this.pod.metadata.name} has not started: ${this.log()}`);
    return container.exec(command, options);
  }

  /** Kills the container, which then restarts according to the pod's policy. */
  async crash(): Promise<void> {
    await this.#containers.at(-1)!.stop("SIGKILL");
  }

  /** Stops the pod for good. Without a grace period, it gets only SIGKILL. */
  async terminate(graceSeconds = GRACE_SECONDS): Promise<void> {
    this.#terminating.abort();
    await this.#stopContainer(graceSeconds);
    await this.#finished;
  }

  async #stopContainer(graceSeconds: number): Promise<void> {
    const container = this.#containers.at(-1);
    if (container === undefined) return;
    // Signaling fails if the container has already exited.
    const send = (signal: NodeJS.Signals): void => void container.stop(signal).catch(() => null);
    const deadlineMs = performance.now() + graceSeconds * 1000;
    if (graceSeconds > 0) {
      const hook = this.#spec.lifecycle?.preStop?.exec?.command;
      if (hook !== undefined) {
        const finished = container.exec(hook, { timeoutMs: graceSeconds * 1000 }).catch(() => null);
        await Promise.race([finished, container.exited]);
      }
      send("SIGTERM");
    }
    const leftMs = graceSeconds > 0 ? Math.max(deadlineMs - performance.now(), GRACE_MS_MIN) : 0;
    const timer = setTimeout(() => send("SIGKILL"), leftMs);
    await container.exited;
    clearTimeout(timer);
  }

  async #run(): Promise<void> {
    const { restartPolicy = "Always" } = this.pod.spec;
    const { signal } = this.#terminating;
    do {
      const container = await this.#start().catch((error: unknown) => {
        this.#waitingFor = `cannot start the container: ${String(error)}\n`;
      });
      if (container === undefined) continue;
      this.#waitingFor = "";
      this.phase = "Running";
      const running = new AbortController();
      void this.#probe(running.signal);
      void this.#syncVolumes(running.signal);
      const code = (await container.exited) ?? 137;
      running.abort();
      this.isReady = false;
      this.exitCodes.push(code);
      if (restartPolicy === "Never" || (restartPolicy === "OnFailure" && code === 0)) break;
    } while (await sleep(RETRY_MS, signal));
    this.phase = this.exitCodes.at(-1) === 0 ? "Succeeded" : "Failed";
  }

  async #start(): Promise<Container | undefined> {
    await this.#volumes.sync();
    const env = await resolveEnv(this.pod, this.network.address, this.#resources);
    if (this.#terminating.signal.aborted || this.isBroken) return undefined;
    const { hostname = this.pod.metadata.name, securityContext, volumes = [] } = this.pod.spec;
    const { command, args, volumeMounts = [] } = this.#spec;
    const { runAsUser, runAsGroup = 0 } = securityContext ?? {};
    const { resolvConf } = this.#resources;
    const isSecret = (name: string): boolean =>
      volumes.some((volume) => volume.name === name && volume.secret !== undefined);
    const container = this.#host.run({
      name: hostname.slice(0, 63),
      network: this.network,
      env,
      entrypoint: command?.map((word) => expand(word, env)),
      command: args?.map((word) => expand(word, env)),
      ...(runAsUser === undefined ? {} : { user: `${runAsUser}:${runAsGroup}` }),
      volumes: Object.fromEntries([
        ...volumeMounts.map(({ name, mountPath }) => [mountPath, this.#volumes.directoryOf(name)]),
        ...(resolvConf === undefined ? [] : [["/etc/resolv.conf", resolvConf]]),
      ]) as Record<string, string>,
      readOnlyPaths: volumeMounts
        .filter(({ name, readOnly }) => readOnly === true || isSecret(name))
        .map(({ mountPath }) => mountPath),
      isReadOnly: this.#spec.securityContext?.readOnlyRootFilesystem === true,
    });
    this.#containers.push(container);
    return container;
  }

  async #syncVolumes(signal: AbortSignal): Promise<void> {
    // A mounted Secret that is deleted keeps its files.
    while (await sleep(VOLUME_SYNC_MS, signal)) await this.#volumes.sync().catch(() => undefined);
  }

  async #probe(signal: AbortSignal): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe } = this.#spec;
    if (startupProbe !== undefined) {
      for await (const isPassing of this.#verdicts(startupProbe, signal)) {
        if (isPassing) break;
        return this.#stopContainer(GRACE_SECONDS);
      }
    }
    if (signal.aborted) return;
    this.isReady = readinessProbe === undefined;
    const checkReadiness = async (probe: Probe): Promise<void> => {
      for await (const isPassing of this.#verdicts(probe, signal)) this.isReady = isPassing;
    };
    if (readinessProbe !== undefined) void checkReadiness(readinessProbe);
    if (livenessProbe === undefined) return;
    for await (const isPassing of this.#verdicts(livenessProbe, signal)) {
      if (!isPassing) return this.#stopContainer(GRACE_SECONDS);
    }
  }

  /** Yields true for each success, and false for each failure at or above the threshold. */
  async *#verdicts(probe: Probe, signal: AbortSignal): AsyncGenerator<boolean> {
    const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = probe;
    let failures = 0;
    for (
      let delay = initialDelaySeconds;
      await sleep(delay * 1000, signal);
      delay = periodSeconds
    ) {
      const isPassing = await this.check(probe).catch(() => false);
      failures = isPassing ? 0 : failures + 1;
      if (!signal.aborted && (isPassing || failures >= failureThreshold)) yield isPassing;
    }
  }

  /** Runs a probe once. */
  async check({ exec, httpGet, timeoutSeconds = 1 }: Probe): Promise<boolean> {
    const timeoutMs = timeoutSeconds * 1000;
    if (exec !== undefined) return (await this.exec(exec.command, { timeoutMs })).code === 0;
    const { host = this.network.address, port, path } = httpGet!;
    const number = this.#spec.ports?.find(({ name }) => name === port)?.containerPort ?? port;
    const url = `http://${isIPv6(host) ? `[${host}]` : host}:${number}${path}`;
    const from = this.pod.spec.hostNetwork === true ? this.network : undefined;
    const status = await this.#host.httpStatus(url, timeoutMs, from);
    return status >= 200 && status < 400;
  }
}
