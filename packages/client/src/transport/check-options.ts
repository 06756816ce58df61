import { findIntendedField } from "./find-intended-field.ts";
import type { TransportOptions } from "./options.ts";

/** A client without one of these still works, but with no protection or no time limit. */
const CRITICAL_OPTIONS = ["tls", "authToken", "clusterId", "commandTimeoutMs", "dialTimeoutMs"];

/**
 * JavaScript callers get no type errors, and would otherwise see a call hang or fail much later. This rejects only
 * misspellings and values with which no call could succeed, because programs pass numeric strings and configurations with keys of their own.
 */
export function checkOptions(
  options: (TransportOptions & { readonly authToken?: unknown }) | undefined,
): void {
  const { endpoints, tls, authToken } = options ?? {};
  if (!Array.isArray(endpoints) || endpoints.some((each) => typeof each !== "string")) {
    throw new TypeError('endpoints must be an array, such as ["127.0.0.1:2379"]');
  }
  for (const [name, value] of Object.entries(options ?? {})) {
    const intended = findIntendedField(name, CRITICAL_OPTIONS);
    // A text is a setting of the program's own, such as the variable AUTH_TOKEN.
    if (!value || typeof value === "string" || intended === undefined) continue;
    if (!(intended in options!)) throw new TypeError(`unknown field ${name}; set ${intended}`);
  }
  if (typeof tls === "string" && /[./]/.test(tls)) {
    throw new TypeError('tls must be an object, such as { caFile: "ca.pem" }');
  }
  for (const [name, value] of Object.entries({
    authToken,
    getCertificates: tls?.getCertificates,
  })) {
    if (value && typeof value !== "function") throw new TypeError(`${name} must be a function`);
  }
  if (!((tls?.reloadIntervalMs ?? 1) > 0))
    throw new RangeError("reloadIntervalMs must be positive");
}
