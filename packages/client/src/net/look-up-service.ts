/** Service discovery through DNS SRV records. */
import type { SrvRecord } from "node:dns";
import type { Resolver } from "node:dns/promises";

export interface ServiceAddress {
  readonly host: string;
  readonly port: number;
}

/** Go's error messages, as etcd prints them. */
const REASONS: Readonly<Record<string, string>> = {
  ENOTFOUND: "no such host",
  ENODATA: "no such host",
  ETIMEOUT: "i/o timeout",
};

export type SrvResolver = Pick<Resolver, "resolveSrv">;

async function resolveRecords(name: string, resolver?: SrvResolver): Promise<SrvRecord[]> {
  const { resolveSrv } = resolver ?? (await import("node:dns/promises"));
  try {
    return await resolveSrv.call(resolver, name);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new Error(`lookup ${name}: ${REASONS[code ?? ""] ?? message}`, { cause });
  }
}

/**
 * Looks up `_service._tcp.domain` and returns at least one address, in order of preference. Rejects with a
 * one-line message that includes the queried name. Uses the system resolver by default.
 */
export async function lookUpService(
  service: string,
  domain: string,
  resolver?: SrvResolver,
): Promise<ServiceAddress[]> {
  const name = `_${service}._tcp.${domain}`;
  const records = await resolveRecords(name, resolver);
  // A record whose target is the root, `.`, means that the domain does not have the service (RFC 2782).
  // Node leaves out the dot.
  const available = records.filter((record) => record.name !== "" && record.name !== ".");
  if (available.length === 0) {
    throw new Error(`lookup ${name}: the domain does not offer this service`);
  }
  available.sort((a, b) => a.priority - b.priority || b.weight - a.weight);
  return available.map(({ name: host, port }) => ({ host, port }));
}
