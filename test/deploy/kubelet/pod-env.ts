/** Resolves a container's environment variables, which the kubelet does at every start of the container. */
import { type Pod, type PodResources, readData, type Variable } from "./pod-spec.ts";

type Env = Readonly<Record<string, string>>;

/** Replaces `$(NAME)` and `$$`. A reference to an undefined variable stays as it is. */
export function expand(text: string, env: Env): string {
  return text.replaceAll(/\$\$|\$\(([^)]+)\)/g, (match, name?: string) =>
    name === undefined ? "$" : (env[name] ?? match),
  );
}

async function resolveSource(
  { fieldRef, configMapKeyRef, secretKeyRef }: NonNullable<Variable["valueFrom"]>,
  fields: Env,
  resources: PodResources,
): Promise<string | undefined> {
  const reference = configMapKeyRef ?? secretKeyRef;
  if (reference === undefined) {
    const value = fields[fieldRef?.fieldPath ?? ""];
    if (value === undefined) throw new Error(`unsupported field ${fieldRef?.fieldPath}`);
    return value;
  }
  const kind = configMapKeyRef === undefined ? "secrets" : "configmaps";
  const value = (await readData(resources, kind, reference))[reference.key];
  if (value !== undefined || reference.optional === true) return value;
  throw new Error(`${kind}/${reference.name} has no key ${reference.key}`);
}

export async function resolveEnv(pod: Pod, address: string, resources: PodResources): Promise<Env> {
  const { name: podName, namespace = "default" } = pod.metadata;
  const fields = {
    "metadata.name": podName,
    "metadata.namespace": namespace,
    "status.podIP": address,
  };
  const container = pod.spec.containers[0]!;
  const env: Record<string, string> = {};
  for (const { configMapRef, secretRef } of container.envFrom ?? []) {
    const kind = configMapRef === undefined ? "secrets" : "configmaps";
    Object.assign(env, await readData(resources, kind, configMapRef ?? secretRef!));
  }
  for (const { name, value = "", valueFrom } of container.env ?? []) {
    const resolved =
      valueFrom === undefined
        ? expand(value, env)
        : await resolveSource(valueFrom, fields, resources);
    if (resolved !== undefined) env[name] = resolved;
  }
  return env;
}
