/** Runs the StatefulSet of deploy/kubernetes.yaml without Kubernetes. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { waitFor } from "../harness/wait-for.ts";
import { type Container, ContainerHost, type Image, newVolume } from "./containers.ts";
import { deployDir } from "./dockerfile.ts";
import { applyFsGroup } from "./fs-group.ts";

export const kubernetesFile = join(deployDir, "kubernetes.yaml");

interface Variable {
  readonly name: string;
  readonly valueFrom: { readonly fieldRef: { readonly fieldPath: string } };
}

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
  readonly timeoutSeconds: number;
}

interface ContainerSpec {
  readonly args: readonly string[];
  readonly env: readonly Variable[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: string[] } } };
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
  readonly volumeMounts: readonly { readonly mountPath: string }[];
  readonly securityContext: { readonly readOnlyRootFilesystem: boolean };
}

interface StatefulSet {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: {
      readonly spec: {
        readonly securityContext: {
          readonly runAsUser: number;
          readonly runAsGroup: number;
          readonly fsGroup: number;
        };
        readonly containers: readonly [ContainerSpec];
      };
    };
  };
}

function readStatefulSet(): StatefulSet {
  const documents = parseAllDocuments(readFileSync(kubernetesFile, "utf8"));
  assert.ok("map" in documents);
  const set = documents.find((document) => document.get("kind") === "StatefulSet");
  return set!.toJS() as StatefulSet;
}

/** Returns the arguments with `$(NAME)` expanded as in Kubernetes. */
function expandArgs({ args, env }: ContainerSpec, pod: string): string[] {
  const values = new Map(
    env.map(({ name, valueFrom }) => {
      assert.equal(valueFrom.fieldRef.fieldPath, "metadata.name");
      return [name, pod];
    }),
  );
  return args.map((arg) => arg.replaceAll(/\$\((\w+)\)/g, (_, name: string) => values.get(name)!));
}

/** Starts the pods. They must become live, and become ready once two are running. A replaced pod must rejoin. */
export async function checkKubernetes(image: Image): Promise<void> {
  const { metadata, spec } = readStatefulSet();
  const { securityContext, containers } = spec.template.spec;
  const [container] = containers;
  const user = `${securityContext.runAsUser}:${securityContext.runAsGroup}`;
  const host = await ContainerHost.start(image);
  const volumes = Array.from({ length: spec.replicas }, () => newVolume("0:0"));
  const run = (index: number): Container => {
    const name = `${metadata.name}-${index}`;
    // Storage drivers may ignore fsGroupChangePolicy, so assume that every mount changes the permissions.
    applyFsGroup(volumes[index]!, securityContext.fsGroup);
    return host.run({
      name,
      aliases: [`${name}.${spec.serviceName}`],
      command: expandArgs(container, name),
      env: { POD_NAME: name },
      user,
      volumes: Object.fromEntries(
        container.volumeMounts.map(({ mountPath }) => [mountPath, volumes[index]!]),
      ),
      isReadOnly: container.securityContext.readOnlyRootFilesystem,
    });
  };
  const probe = ({ httpGet, timeoutSeconds }: Probe, pod: Container): Promise<number> => {
    const port = container.ports.find(({ name }) => name === httpGet.port)?.containerPort;
    const url = `http://${pod.address}:${port}${httpGet.path}`;
    return host.httpStatus(url, timeoutSeconds * 1000);
  };
  const waitForProbe = (
    kind: "livenessProbe" | "readinessProbe",
    pod: Container,
  ): Promise<unknown> =>
    waitFor(async () => (await probe(container[kind], pod)) === 200, `${kind} of ${pod.name}`, {
      timeoutMs: 60_000,
    }).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${pod.log().slice(-4000)}`);
    });
  try {
    const first = run(0);
    await waitForProbe("livenessProbe", first);
    assert.notEqual(
      await probe(container.readinessProbe, first),
      200,
      "a pod is ready without a quorum",
    );
    const others = Array.from({ length: spec.replicas - 1 }, (_, index) => run(index + 1));
    for (const pod of [first, ...others]) await waitForProbe("readinessProbe", pod);
    assert.equal(await others[0]!.stop(), 0, others[0]!.log());
    const { command } = container.lifecycle.preStop.exec;
    const limited = await first.exec(["timeout", "5", ...command]);
    assert.equal(limited.code, 124, "the hook has not waited for the stopped member");
    const preStop = first.exec(command, { timeoutMs: 120_000 });
    const restarted = run(1);
    assert.match((await preStop).stdout, /is met by kvorum-\d, kvorum-\d/);
    await waitForProbe("readinessProbe", restarted);
    const health = await restarted.exec(["kvorumctl", "endpoint", "health", "--cluster"]);
    assert.equal(health.code, 0, health.stderr);
  } finally {
    host.kill();
  }
}
