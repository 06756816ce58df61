/** Renders rpcs.md from the service definitions and the audit log's classification. */
import * as proto from "../../packages/proto/src/index.ts";
import { ACTIONS } from "../../packages/server/src/audit/actions.ts";
import { code, table } from "./markdown.ts";

type Method = proto.MethodDefinition<unknown, unknown>;

const isExtension = (service: string): boolean => service.startsWith("kvorumpb.");

export function rpcsPage(): string[] {
  const methods = Object.values<unknown>(proto)
    .flatMap((value) => (typeof value === "object" && value !== null ? Object.values(value) : []))
    .filter(isMethod);
  const services = [...new Set(methods.map(({ service }) => service))]
    .toSorted()
    .toSorted((a, b) => Number(isExtension(a)) - Number(isExtension(b)));
  return [
    "# RPCs",
    "Services marked † are Kvorum extensions that etcd does not have. The [.proto files](../../packages/proto/proto) " +
      "document the messages, and [Compatibility](../compatibility.md) lists the differences from etcd. The " +
      "[audit log](../audit-log.md#actions) records an RPC under its category and action.",
    ...services.flatMap((service) => [
      `## ${service}${isExtension(service) ? " †" : ""}`,
      table(
        ["RPC", "Streams", "Audit category", "Audit action"],
        methods.filter((method) => method.service === service).map(methodRow),
      ),
    ]),
  ];
}

function isMethod(value: unknown): value is Method {
  return typeof value === "object" && value !== null && "responseStream" in value;
}

function methodRow({ name, path, requestStream, responseStream }: Method): string[] {
  const streams = [requestStream && "requests", responseStream && "responses"].filter(Boolean);
  const action = ACTIONS.get(path);
  return [code(name), streams.join(", "), code(action?.category ?? ""), code(action?.name ?? "")];
}
