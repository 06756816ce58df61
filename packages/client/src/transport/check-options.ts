import type { TransportOptions } from "./options.ts";

const CALLBACKS = /^(on[A-Z]|(authToken|getCertificates|guard|isRestored|log)$)/;

/** JavaScript callers get no type errors, and would otherwise see a call hang or fail much later. */
export function checkOptions(options: TransportOptions | undefined): void {
  const { endpoints, balancing, tls } = options ?? {};
  if (!Array.isArray(endpoints) || endpoints.some((each) => typeof each !== "string")) {
    throw new TypeError('endpoints must be an array, such as ["127.0.0.1:2379"]');
  }
  if (balancing && !["roundRobin", "pinned", "ordered"].includes(balancing)) {
    throw new TypeError('balancing must be "roundRobin", "pinned" or "ordered"');
  }
  if (typeof tls === "string")
    throw new TypeError('tls must be an object, such as { caFile: "ca.pem" }');
  for (const [name, value] of Object.entries<unknown>({ ...options, ...tls })) {
    if (value === undefined || value === null) continue;
    if (/(Ms|Bytes)$/.test(name) && (typeof value !== "number" || Number.isNaN(value))) {
      throw new TypeError(`${name} must be a number`);
    }
    if (CALLBACKS.test(name) && typeof value !== "function")
      throw new TypeError(`${name} must be a function`);
  }
  if ((tls?.reloadIntervalMs ?? 1) <= 0) throw new RangeError("reloadIntervalMs must be positive");
}
