import {
  Auth,
  Cluster,
  Election,
  Health,
  KV,
  Lease,
  Lock,
  Maintenance,
  type MessageType,
  type MethodDefinition,
  Watch,
} from "@kvorum/proto";

/** A method definition with untyped messages. */
export type AnyMethod = MethodDefinition<unknown, unknown> & {
  readonly requestType: MessageType<unknown>;
  readonly responseType: MessageType<unknown>;
};

const services = [KV, Watch, Lease, Cluster, Maintenance, Auth, Lock, Election, Health];
const methods = new Map<string, AnyMethod>(
  services.flatMap((service) =>
    (Object.values(service) as AnyMethod[]).map((method) => [method.path, method] as const),
  ),
);

export const METHOD_PATHS: readonly string[] = [...methods.keys()];

/** Returns the method with this `:path`, if the schema defines it. */
export function findMethod(path: string): AnyMethod | undefined {
  return methods.get(path);
}

/** Returns the path of the method with this name, such as "Range" or "LeaseGrant". */
export function methodPath(name: string): string {
  for (const path of methods.keys()) if (path.endsWith(`/${name}`)) return path;
  throw new Error(`no method ${name}`);
}
