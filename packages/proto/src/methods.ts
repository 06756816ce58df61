/** The RPCs of all services. Nothing runs at load, so that bundles can drop the services that they do not use. */
import { SERVICES } from "./gen/index.ts";
import type { ApiMethod } from "./wire/message-type.ts";

let byPath: ReadonlyMap<string, ApiMethod> | undefined;

export function listMethods(): ApiMethod[] {
  return SERVICES.flatMap((service) => Object.values(service));
}

/** `path` is a gRPC path, such as "/etcdserverpb.KV/Range". */
export function findMethod(path: string): ApiMethod | undefined {
  byPath ??= new Map(listMethods().map((method) => [method.path, method]));
  return byPath.get(path);
}
