import { promises as dns, type LookupAddress } from "node:dns";

const pending = new Map<string, Promise<readonly LookupAddress[]>>();

/**
 * Returns the addresses of a host, in the system's order. Callers share a lookup that is in progress: it cannot be
 * canceled, and if no name server responds, it holds one of the few threads that resolve all of the process's names.
 */
export function lookUp(host: string, hints = 0): Promise<readonly LookupAddress[]> {
  const lookup =
    pending.get(host) ?? dns.lookup(host, { all: true, hints }).finally(() => pending.delete(host));
  pending.set(host, lookup);
  return lookup;
}

/** Returns one address to identify a host by. Like Go's `ResolveTCPAddr`, it prefers IPv4. */
export async function lookUpOne(host: string): Promise<string> {
  const found = await lookUp(host);
  return (found.find(({ family }) => family === 4) ?? found[0])?.address ?? host;
}
